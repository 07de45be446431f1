package io.lattice.gateway.admission;

import io.grpc.Status;

/// A placeholder for a request message that was too large or could not be parsed. Its bytes count
/// against the tenant's byte rate like those of any other message.
///
/// @param status the status that ends the call
/// @param bytes how much of the message was read
public record RefusedMessage(Status status, int bytes) {}
