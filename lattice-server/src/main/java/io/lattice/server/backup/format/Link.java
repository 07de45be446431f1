package io.lattice.server.backup.format;

import com.google.protobuf.ByteString;

/// What a segment says of its predecessor, and a base of the segment with its state.
///
/// @param name the name of that segment
/// @param hash its SHA-256
public record Link(String name, ByteString hash) {}
