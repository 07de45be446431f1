package io.lattice.gateway.rpc;

import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import io.lattice.gateway.admission.Tenant;
import io.lattice.gateway.methods.MethodTrait;
import io.lattice.proto.etcdserverpb.AlarmMember;
import io.lattice.proto.etcdserverpb.AlarmType;
import io.lattice.proto.etcdserverpb.KVGrpc;
import io.lattice.raft.GroupHandle;
import io.lattice.statemachine.apply.StoreUnavailableException;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// A gRPC interceptor that keeps this member from serving a tenant's data while the tenant's
/// CORRUPT alarm names this member. Calls fail with `UNAVAILABLE`, so that clients move to another
/// endpoint. Open streams are ended too. Put, DeleteRange, Compact and the lease calls that write
/// (grant, keepalive, revoke) are let through, because they return no data of this member. When
/// they are applied, every member refuses those that the alarm forbids with etcd's error. A Txn is
/// not let through, because it may read.
///
/// A member whose store has a damaged file refuses the calls of all tenants that it does not relay.
/// Only a member without a healthy peer still serves ranges, so that its intact keys can be saved. A
/// range that needs the damaged block fails.
///
/// Thread-safe. The check costs one map lookup per call.
public final class CorruptMember implements ServerInterceptor {
    private static final Logger LOG = LoggerFactory.getLogger(CorruptMember.class);

    private static final Status CORRUPT =
            Status.UNAVAILABLE.withDescription(
                    "lattice: this member has the CORRUPT alarm, so it does not serve reads. Use another endpoint.");

    private static final String RANGE = KVGrpc.getRangeMethod().getFullMethodName();

    /// The pause between two calls of [#poll].
    public static final Duration POLL_PAUSE = Duration.ofMillis(500);

    private final GroupHandle group;
    private final Headers headers;
    private final EndableStreams streams = new EndableStreams();

    /// Creates an interceptor that checks the alarms of one Raft group.
    ///
    /// @param headers provides the member ID by which an alarm would name this member
    public CorruptMember(GroupHandle group, Headers headers) {
        this.group = group;
        this.headers = headers;
    }

    /// Ends the streams of each keyspace (a tenant's data) that is corrupt on this member. Must be
    /// called periodically.
    public void poll() {
        streams.end(this::isCorrupt, CORRUPT);
        if (group.health().isDamaged() && group.relayTarget() == null) {
            streams.end(_ -> true, ErrorMapper.DAMAGED);
        }
    }

    /// Returns whether a keyspace has an active CORRUPT alarm for this member.
    public boolean isCorrupt(int keyspace) {
        try {
            List<AlarmMember> alarms = group.store().alarms(keyspace);
            return !alarms.isEmpty()
                    && alarms.contains(
                            AlarmMember.newBuilder()
                                    .setMemberID(headers.memberId())
                                    .setAlarm(AlarmType.CORRUPT)
                                    .build());
        } catch (StoreUnavailableException e) {
            LOG.trace("the store is unavailable; the read itself will report that", e);
            return false;
        }
    }

    @Override
    public <Q, A> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, A> call, Metadata metadata, ServerCallHandler<Q, A> next) {
        int keyspace = Tenant.current().keyspace();
        Status refusal = refusal(keyspace, call.getMethodDescriptor().getFullMethodName());
        if (refusal != null) {
            call.close(refusal, new Metadata());
            return new ServerCall.Listener<>() {};
        }
        return streams.start(call, metadata, next, keyspace);
    }

    private @Nullable Status refusal(int keyspace, String method) {
        if (group.health().isDamaged()
                && !(method.equals(RANGE) && !group.health().hasIntactPeer())) {
            return ErrorMapper.DAMAGED;
        }
        return isCorrupt(keyspace) && !MethodTrait.BLIND_WRITE.appliesTo(method) ? CORRUPT : null;
    }
}
