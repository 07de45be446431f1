package io.lattice.raft;

import io.grpc.Metadata;
import io.grpc.Status;

/// Tells a caller in a trailer why its call was refused, where the gRPC code does not say enough.
///
/// Versions up to 0.5.0 send no such trailer, and recognize each cause by a part of the description. A description must
/// therefore keep that part.
public enum RefusalCause {
    /// The caller names another cluster.
    OTHER_CLUSTER("another cluster.name"),

    /// The node reaches no member of the Raft group that has the caller's tenant.
    UNREACHED_GROUP(", and this node reaches no member that serves it");

    private static final Metadata.Key<String> TRAILER =
            Metadata.Key.of("lattice-refusal", Metadata.ASCII_STRING_MARSHALLER);

    private final String releasedText;

    RefusalCause(String releasedText) {
        this.releasedText = releasedText;
    }

    /// Returns the part of the description by which versions up to 0.5.0 recognize this cause.
    public String releasedText() {
        return releasedText;
    }

    /// Returns new trailers that name this cause.
    public Metadata trailers() {
        Metadata trailers = new Metadata();
        trailers.put(TRAILER, name());
        return trailers;
    }

    /// Returns whether a call has failed for this cause.
    public boolean explains(Throwable failure) {
        Metadata trailers = Status.trailersFromThrowable(failure);
        String sent = trailers == null ? null : trailers.get(TRAILER);
        return sent != null
                ? sent.equals(name())
                : String.valueOf(Status.fromThrowable(failure).getDescription())
                        .contains(releasedText);
    }
}
