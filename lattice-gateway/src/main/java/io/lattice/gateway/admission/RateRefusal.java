package io.lattice.gateway.admission;

import com.google.protobuf.Any;
import com.google.protobuf.Duration;
import com.google.rpc.QuotaFailure;
import com.google.rpc.RetryInfo;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.Status;
import io.grpc.protobuf.ProtoUtils;
import java.util.concurrent.TimeUnit;

/// Refuses calls that exceed a rate. Clients match etcd's exact text, so the retry delay and the
/// reason go into the status details. No exception is created, because its stack trace would cost
/// more than the rest of the refusal. Immutable.
final class RateRefusal {
    private static final Metadata.Key<com.google.rpc.Status> STATUS_DETAILS =
            Metadata.Key.of(
                    "grpc-status-details-bin",
                    ProtoUtils.metadataMarshaller(com.google.rpc.Status.getDefaultInstance()));

    private static final String TEXT = "etcdserver: too many requests";
    private static final Status STATUS = Status.RESOURCE_EXHAUSTED.withDescription(TEXT);

    private final Any violation;

    RateRefusal(String subject, String reason) {
        QuotaFailure.Builder failure = QuotaFailure.newBuilder();
        failure.addViolationsBuilder().setSubject(subject).setDescription(reason);
        this.violation = Any.pack(failure.build());
    }

    /// Closes a call, and tells its client how long to wait.
    void close(ServerCall<?, ?> call, long waitNanos) {
        Duration delay =
                Duration.newBuilder()
                        .setSeconds(TimeUnit.NANOSECONDS.toSeconds(waitNanos))
                        .setNanos((int) (waitNanos % TimeUnit.SECONDS.toNanos(1)))
                        .build();
        Metadata trailers = new Metadata();
        trailers.put(
                STATUS_DETAILS,
                com.google.rpc.Status.newBuilder()
                        .setCode(STATUS.getCode().value())
                        .setMessage(TEXT)
                        .addDetails(Any.pack(RetryInfo.newBuilder().setRetryDelay(delay).build()))
                        .addDetails(violation)
                        .build());
        call.close(STATUS, trailers);
    }
}
