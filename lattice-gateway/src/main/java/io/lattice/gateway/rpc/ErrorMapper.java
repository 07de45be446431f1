package io.lattice.gateway.rpc;

import com.google.protobuf.Any;
import com.google.rpc.ErrorInfo;
import io.grpc.Status;
import io.grpc.StatusException;
import io.grpc.StatusRuntimeException;
import io.grpc.protobuf.StatusProto;
import io.lattice.cp.cache.CacheState;
import io.lattice.gateway.audit.Sentences;
import io.lattice.raft.write.ProposalFailure;
import io.lattice.statemachine.apply.StoreUnavailableException;
import io.lattice.statemachine.query.ReadStoppedException;
import io.lattice.statemachine.query.ResponseTooLargeException;
import io.lattice.statemachine.storage.DamagedFileException;
import io.lattice.statemachine.storage.NoRoomException;
import io.lattice.statemachine.txn.Refusal;
import io.lattice.statemachine.txn.RefusalException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletionException;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeoutException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Maps every kind of failure to the gRPC status that an etcd client expects. Clients match on both
/// the code and the text. The texts of errors that etcd also has come from its
/// `api/v3rpc/rpctypes/error.go`. Lattice's own errors start with `lattice:`.
public final class ErrorMapper {
    private static final Logger LOG = LoggerFactory.getLogger(ErrorMapper.class);

    /// The status of a call that a member cannot serve because a file of its store is damaged.
    public static final Status DAMAGED =
            Status.UNAVAILABLE.withDescription(
                    "lattice: the store of this member is damaged. Use another endpoint.");

    private ErrorMapper() {}

    /// Returns the status for a refusal by the state machine or by request validation.
    public static Status status(Refusal refusal) {
        return Status.fromCodeValue(refusal.grpcCode()).withDescription(refusal.text());
    }

    /// Returns the status for a request that got no outcome. etcd's clients treat `UNAVAILABLE` as
    /// "may or may not have been applied", which the first three cases below require.
    public static Status status(ProposalFailure failure) {
        return switch (failure) {
            case TIMED_OUT -> Status.UNAVAILABLE.withDescription("etcdserver: request timed out");
            case LEADER_LOST ->
                    Status.UNAVAILABLE.withDescription(
                            "etcdserver: request timed out, possibly due to previous leader"
                                    + " failure");
            case NOT_ON_ALL_VOTERS ->
                    Status.UNAVAILABLE.withDescription(
                            "lattice: request timed out: the write is committed on a majority and has taken effect, but durability \"sync\" waits for all voting members, and one does not have it yet. Check the members with `lattice status`.");
            case TOO_MANY_REQUESTS ->
                    Status.RESOURCE_EXHAUSTED.withDescription("etcdserver: too many requests");
            case FENCED -> status(Refusal.FENCED);
            case STOPPED -> Status.UNAVAILABLE.withDescription("etcdserver: server stopped");
        };
    }

    /// Returns the error for a request that is refused because this node's manifest (the cluster
    /// configuration from the control plane) is too old. Clients match on the text and on the
    /// reason in the error details.
    ///
    /// @param age the time since the control plane last confirmed the manifest
    static StatusRuntimeException outdated(CacheState state, Duration age) {
        ErrorInfo info =
                ErrorInfo.newBuilder()
                        .setReason("LinearizabilityUnavailable")
                        .setDomain("lattice")
                        .putMetadata("cause", "ControlPlaneCache" + state)
                        .putMetadata("cache_state", state.toString())
                        .putMetadata("cache_age_seconds", Long.toString(age.toSeconds()))
                        .build();
        return StatusProto.toStatusRuntimeException(
                com.google.rpc.Status.newBuilder()
                        .setCode(Status.Code.UNAVAILABLE.value())
                        .setMessage(
                                "lattice: linearizability unavailable: the control plane has not"
                                        + " confirmed the manifest for "
                                        + age.toSeconds()
                                        + " s, so it is "
                                        + state
                                        + ". Try another node, and check that this one reaches"
                                        + " the control plane.")
                        .addDetails(Any.pack(info))
                        .build());
    }

    /// Returns the status for an exception thrown while serving a call. An unexpected exception is
    /// logged with its stack trace.
    public static Status status(Throwable t) {
        return switch (t) {
            case RefusalException e -> status(e.refusal());
            case ResponseTooLargeException e ->
                    // etcd's clients do not retry this code on another node.
                    Status.RESOURCE_EXHAUSTED.withDescription(e.getMessage());
            case StoreUnavailableException _, ReadStoppedException _ ->
                    Status.UNAVAILABLE
                            .withDescription(
                                    "etcdserver: request timed out, waiting for the applied index"
                                            + " took too long")
                            .withCause(t);
            case DamagedFileException e -> DAMAGED.withCause(e);
            case UncheckedIOException e when e.getCause() instanceof NoRoomException full ->
                    Status.RESOURCE_EXHAUSTED.withDescription("lattice: " + full.getMessage());
            case RejectedExecutionException e ->
                    status(ProposalFailure.TOO_MANY_REQUESTS).withCause(e);
            case CancellationException e -> status(ProposalFailure.STOPPED).withCause(e);
            case TimeoutException e -> status(ProposalFailure.TIMED_OUT).withCause(e);
            case CompletionException e when e.getCause() != null -> status(e.getCause());
            case StatusRuntimeException e -> e.getStatus();
            case StatusException e -> e.getStatus();
            default -> {
                LOG.error(
                        "a call failed unexpectedly. The client receives an internal error. Report a bug with this log and the output of `lattice version`.",
                        t);
                yield Status.INTERNAL.withDescription(
                        Sentences.withOneInternalError(
                                "lattice: internal error: %s. If this was a write, it may have taken effect. Try another node, and report a bug with this node's log."
                                        .formatted(t)));
            }
        };
    }
}
