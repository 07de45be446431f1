package io.lattice.server.adoption;

import com.google.protobuf.Message;
import io.grpc.Deadline;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.lattice.gateway.groups.Blocking;
import io.lattice.gateway.rpc.ErrorMapper;
import io.lattice.proto.command.Command;
import io.lattice.proto.etcdserverpb.AlarmType;
import io.lattice.proto.etcdserverpb.ResponseHeader;
import io.lattice.proto.store.Adoption;
import io.lattice.proto.store.AdoptionReport;
import io.lattice.proto.store.SwitchAttempt;
import io.lattice.raft.GroupHandle;
import io.lattice.raft.write.ProposalFailure;
import io.lattice.statemachine.auth.AuthState;
import io.lattice.statemachine.keyspace.Keyspace;
import io.lattice.statemachine.mvcc.ReadView;
import io.lattice.statemachine.txn.Refusal;
import io.lattice.statemachine.txn.RefusalException;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Future;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// One client's call to a tenant that follows an etcd. One virtual thread makes it, so its methods block. They throw
/// a [RefusalException] or a [StatusRuntimeException] for the client.
///
/// A write is acknowledged only once the copy has it, so it is in Lattice's own log whatever becomes of etcd's fence.
final class RelayedCall {
    private static final Logger LOG = LoggerFactory.getLogger(RelayedCall.class);

    /// How long etcd may take to name its position, and how long while following it fails.
    private static final Duration POSITION_TIMEOUT = Duration.ofSeconds(3);

    private static final Duration FAILING_POSITION_TIMEOUT = Duration.ofMillis(250);

    /// How long a compaction waits for the copy, which holds compactions back while the hashes are compared.
    private static final Duration COMPACTED_WAIT = Duration.ofSeconds(2);

    /// A physical compaction responds only when it has finished.
    private static final Duration PHYSICAL_TIMEOUT = Duration.ofMinutes(10);

    /// The codes that say that a member has failed, and not that etcd has refused the request.
    private static final Set<Status.Code> FAILURES =
            Set.of(
                    Status.Code.UNAVAILABLE,
                    Status.Code.DEADLINE_EXCEEDED,
                    Status.Code.CANCELLED,
                    Status.Code.INTERNAL);

    private final GroupHandle group;
    private final int keyspace;
    private final AdoptionResources resources;
    private final Deadline deadline;

    RelayedCall(GroupHandle group, int keyspace, AdoptionResources resources, Deadline deadline) {
        this.group = group;
        this.keyspace = keyspace;
        this.resources = resources;
        this.deadline = deadline;
    }

    private Keyspace state() {
        return group.keyspace(keyspace);
    }

    /// Returns the link to the tenant's etcd, or refuses the call if nothing may be relayed.
    SourceLink link(Keyspace state) {
        Adoption adoption = state.residence().getAdoption();
        if (!state.isFollowing()
                || adoption.getReport().getStopped()
                || !resources.owns(adoption)) {
            throw new RefusalException(Refusal.ADOPTING);
        }
        if (adoption.getReport().getAlarm().contains(AlarmType.CORRUPT.name())) {
            // Another store may have switched from this etcd.
            throw new RefusalException(Refusal.FENCED);
        }
        return resources.links().require(adoption);
    }

    /// See [ClientRelay#confirmUsers].
    void confirmUsers(AuthState users, boolean optional) throws InterruptedException {
        Keyspace state = state();
        if (!state.isFollowing()) {
            return;
        }
        Adoption adoption = state.residence().getAdoption();
        AdoptionReport report = adoption.getReport();
        if (report.getStopped() || !resources.owns(adoption)) {
            if (!optional) {
                throw Status.FAILED_PRECONDITION
                        .withDescription(
                                "lattice: only root may read this copy of etcd, because the tenant has stopped following etcd, whose users and permissions may have changed since. See `lattice adopt status`.")
                        .asRuntimeException();
            }
            return;
        }
        if (report.getUsersOutdated()) {
            throw new RefusalException(Refusal.FENCED);
        }
        SourceLink link = resources.links().require(adoption);
        Deadline patience =
                Blocking.deadline(
                        report.getFailure().isEmpty()
                                ? POSITION_TIMEOUT
                                : FAILING_POSITION_TIMEOUT);
        Optional<SourceLink.Answer> answer = link.await(link.ask(), patience);
        boolean admitted =
                optional
                        ? answer.isEmpty() || answer.get().position().admitsLike(users)
                        : answer.isPresent() && link.confirms(answer.get(), users);
        if (!admitted) {
            throw new RefusalException(Refusal.FENCED);
        }
    }

    /// Waits until the copy has every revision that etcd has now. The caller has passed a read index, which covers the
    /// writes after a switch.
    void awaitCurrent() throws InterruptedException {
        Keyspace before = state();
        if (before.isAdopting()) {
            SourceLink link = link(before);
            requireFollowed(before);
            awaitRevision(confirm(before, link, link.ask()));
        }
    }

    private void awaitRevision(SourceLink.Answer answer) throws InterruptedException {
        long revision = answer.position().revision();
        awaitState(
                state ->
                        !state.isAdopting()
                                || (!state.isIncomplete() && state.revision() >= revision),
                deadline);
    }

    /// Returns etcd's answer if etcd has the copy's users and history. Otherwise it holds the call.
    ///
    /// @param before the copy's state from before etcd was asked
    private SourceLink.Answer confirm(
            Keyspace before, SourceLink link, Future<Optional<SourceLink.Answer>> asked)
            throws InterruptedException {
        // A short wait lets the repeated call notice a switch.
        SourceLink.Answer answer =
                link.await(asked, Blocking.deadline(POSITION_TIMEOUT).minimum(deadline))
                        .orElseThrow(() -> new RefusalException(Refusal.FENCED));
        if (!link.isProven(answer.connection()) || !link.confirms(answer, before.auth())) {
            throw new RefusalException(Refusal.FENCED);
        }
        if (answer.position().revision() < before.completeRevision()) {
            // etcd has lost data, and the leader is about to notice.
            throw new RefusalException(Refusal.NOT_RELAYED);
        }
        return answer;
    }

    private void awaitState(Predicate<Keyspace> condition, Deadline until)
            throws InterruptedException {
        if (!holdsBy(condition, until)) {
            throw ErrorMapper.status(ProposalFailure.TIMED_OUT).asRuntimeException();
        }
    }

    private boolean holdsBy(Predicate<Keyspace> condition, Deadline until)
            throws InterruptedException {
        return Blocking.awaitState(group, () -> condition.test(state()), until);
    }

    /// Makes sure that etcd still decides, because this node may have missed a switch, and that the copy can check the
    /// client's permissions. Returns the connection to use.
    private SourceConnection admit(Keyspace before) throws InterruptedException {
        // A held call is repeated often, and needs no read index for that.
        requireRelaying(before);
        SourceLink link = link(before);
        Future<Optional<SourceLink.Answer>> asked = link.ask();
        Blocking.catchUp(group, deadline);
        SourceLink.Answer answer = confirm(before, link, asked);
        if (before.auth().enabled()) {
            // The permission to use a lease depends on its keys.
            awaitRevision(answer);
        }
        Keyspace after = state();
        requireRelaying(after);
        if (!link(after).equals(link) || !link.isProven(answer.connection())) {
            throw new RefusalException(Refusal.FENCED);
        }
        return answer.connection();
    }

    private static void requireRelaying(Keyspace state) {
        SwitchAttempt attempt = state.residence().getAdoption().getAttempt();
        if (!state.isAdopting() || attempt.getStage() == SwitchAttempt.Stage.HOLDING) {
            throw new RefusalException(Refusal.FENCED);
        }
        requireFollowed(state);
    }

    /// Holds the call unless the leader vouches for the copy. Otherwise etcd may have been restored to another history
    /// with the same revisions, and would execute a write that cannot be acknowledged.
    private static void requireFollowed(Keyspace state) {
        if (AdoptionVerdict.holdsClients(state.residence().getAdoption().getReport())) {
            throw new RefusalException(Refusal.FENCED);
        }
    }

    /// Has etcd execute a write, and returns its response once the copy has that revision.
    Message write(Command command) throws InterruptedException {
        requireWritable();
        if (command.hasCompact()) {
            // It would cost etcd a snapshot if it compacted changes that the copy lacks.
            awaitCurrent();
        }
        Keyspace admitted = state();
        SourceConnection connection = admit(admitted);
        RelayedWrite<?, ?> write = RelayedWrite.of(command);
        try (ReadView view = group.store().view()) {
            RelayedWrite.authorize(command, view);
        }
        boolean physical = command.getCompact().getPhysical();
        Message response =
                send(connection, write, physical ? Blocking.deadline(PHYSICAL_TIMEOUT) : deadline);
        if (command.hasCompact()) {
            long compacted = command.getCompact().getRevision();
            var _ =
                    holdsBy(
                            state -> !state.isAdopting() || state.compactRevision() >= compacted,
                            Blocking.deadline(COMPACTED_WAIT));
        } else {
            awaitCopied(
                    admitted.residence().getAdoption(),
                    header(response).getRevision(),
                    admitted.completeRevision());
        }
        return response;
    }

    /// Refuses a call that would change etcd, unless this node may relay such calls. A stopped copy has its own refusal.
    void requireWritable() throws InterruptedException {
        Adoption adoption = state().residence().getAdoption();
        if (resources.clients().isReadOnly(adoption) && !adoption.getReport().getStopped()) {
            // This node may have missed a switch.
            Blocking.catchUp(group, deadline);
            throw new RefusalException(
                    state().isAdopting() ? Refusal.READ_ONLY_COPY : Refusal.FENCED);
        }
    }

    private void awaitCopied(Adoption admitted, long revision, long before)
            throws InterruptedException {
        awaitState(state -> !state.isFollowing() || state.completeRevision() >= revision, deadline);
        Keyspace state = state();
        Adoption known = state.residence().getAdoption();
        long copied =
                state.hasSwitched() ? known.getAttempt().getRevision() : state.completeRevision();
        // The copy may have been cancelled, etcd restored, or the fence lifted.
        if (known.getId() != admitted.getId()
                || known.getReport().getLineage() != admitted.getReport().getLineage()
                || known.getCancelled()
                || revision < before
                || revision > copied) {
            throw ErrorMapper.status(ProposalFailure.TIMED_OUT).asRuntimeException();
        }
    }

    /// Has etcd answer a question that changes nothing.
    <Q, A> A ask(MethodDescriptor<Q, A> method, Q request, Runnable permit)
            throws InterruptedException {
        SourceConnection connection = admit(state());
        permit.run();
        return send(connection, method, request, deadline);
    }

    private static <Q, A extends Message> A send(
            SourceConnection connection, RelayedWrite<Q, A> write, Deadline until) {
        return send(connection, write.method(), write.request(), until);
    }

    private static <Q, A> A send(
            SourceConnection connection, MethodDescriptor<Q, A> method, Q request, Deadline until) {
        if (!connection.isOpen()) {
            throw new RefusalException(Refusal.FENCED);
        }
        SourceMember member = connection.member();
        try {
            return member.send(method, request, until);
        } catch (StatusRuntimeException e) {
            if (SourceMember.is(e, Refusal.CORRUPT)) {
                // The fence of a switch leaves no trace of the request.
                throw new RefusalException(Refusal.FENCED);
            }
            boolean unauthorized = SourceMember.isUnauthorized(e);
            if (!unauthorized && !FAILURES.contains(e.getStatus().getCode())) {
                throw e.getStatus().asRuntimeException();
            }
            LOG.debug("a call that was relayed to {} has failed", member.endpoint(), e);
            connection.noteFailure();
            // The client would take a refusal of Lattice's credentials for one of its own.
            throw (unauthorized
                            ? ErrorMapper.status(Refusal.FENCED)
                            : ErrorMapper.status(ProposalFailure.TIMED_OUT))
                    .asRuntimeException();
        }
    }

    static ResponseHeader header(Message response) {
        return (ResponseHeader)
                response.getField(response.getDescriptorForType().findFieldByName("header"));
    }
}
