package io.lattice.server.adoption;

import io.grpc.Deadline;
import io.grpc.StatusRuntimeException;
import io.lattice.gateway.admission.Route;
import io.lattice.gateway.groups.Blocking;
import io.lattice.gateway.rpc.ErrorMapper;
import io.lattice.proto.etcdserverpb.LeaseGrpc;
import io.lattice.proto.etcdserverpb.LeaseKeepAliveRequest;
import io.lattice.raft.GroupHandle;
import io.lattice.raft.write.ProposalFailure;
import io.lattice.statemachine.auth.AuthState;
import io.lattice.statemachine.auth.Requester;
import io.lattice.statemachine.keyspace.Keyspace;
import io.lattice.statemachine.txn.Refusal;
import io.lattice.statemachine.txn.RefusalException;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.Future;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Renews one lease in a followed etcd. Unlike a [RelayedCall], it waits neither for the copy's keys nor for changed
/// users, because that would cost locks. It blocks and fails in the same way.
///
/// @param permit checks the caller against the users, which may have changed since the keepalive arrived
record RelayedKeepAlive(
        GroupHandle group,
        Route route,
        long lease,
        Function<AuthState, Requester> permit,
        RelayedCall call,
        Deadline deadline) {
    private static final Logger LOG = LoggerFactory.getLogger(RelayedKeepAlive.class);

    /// How long a keepalive waits for one member before it tries the next.
    private static final Duration MEMBER_TIMEOUT = Duration.ofSeconds(2);

    /// Returns the lease's TTL, or empty if the tenant has switched.
    OptionalLong renew() throws InterruptedException {
        for (Keyspace before = state(); before.isAdopting(); before = state()) {
            if (deadline.isExpired()) {
                throw ErrorMapper.status(ProposalFailure.TIMED_OUT).asRuntimeException();
            }
            SourceLink link = call.link(before);
            call.requireWritable();
            Future<Optional<SourceLink.Answer>> asked = link.ask();
            Blocking.catchUp(group, deadline);
            if (!state().admits(route.epoch())) {
                throw new RefusalException(Refusal.FENCED);
            }
            Optional<SourceLink.Answer> answer = link.await(asked, memberDeadline());
            OptionalLong ttl =
                    answer.isPresent() ? renewOnce(link, answer.get()) : OptionalLong.empty();
            // A fenced etcd still renews leases, so its response counts only before the switch.
            Blocking.catchUp(group, deadline);
            if (ttl.isPresent() && state().isAdopting()) {
                return ttl;
            }
        }
        return OptionalLong.empty();
    }

    private Keyspace state() {
        return group.keyspace(route.keyspace());
    }

    /// Returns empty if the member fails, or after a wait for users that etcd cannot vouch for.
    private OptionalLong renewOnce(SourceLink link, SourceLink.Answer answer)
            throws InterruptedException {
        AuthState users = state().auth();
        String caller = permit.apply(users).name();
        boolean changed = answer.position().authEnabled() && !link.confirms(answer, users);
        SourceConnection connection = answer.connection();
        if (changed && !(users.enabled() && link.isProven(connection))) {
            var _ =
                    Blocking.awaitState(
                            group, () -> !users.equals(state().auth()), memberDeadline());
            return OptionalLong.empty();
        }
        try {
            if (changed) {
                long revision = answer.position().authRevision();
                var _ =
                        permit.apply(
                                connection.roles().of(users, caller, revision, memberDeadline()));
            }
            return OptionalLong.of(
                    connection
                            .member()
                            .send(
                                    LeaseGrpc.getLeaseKeepAliveMethod(),
                                    LeaseKeepAliveRequest.newBuilder().setID(lease).build(),
                                    memberDeadline())
                            .getTTL());
        } catch (StatusRuntimeException e) {
            LOG.debug("a keepalive tries another member of etcd", e);
            connection.noteFailure();
            return OptionalLong.empty();
        }
    }

    private Deadline memberDeadline() {
        return deadline.minimum(Blocking.deadline(MEMBER_TIMEOUT));
    }
}
