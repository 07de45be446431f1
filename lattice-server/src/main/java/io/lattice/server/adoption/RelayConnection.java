package io.lattice.server.adoption;

import io.grpc.Deadline;
import io.grpc.StatusRuntimeException;
import io.lattice.gateway.groups.Blocking;
import io.lattice.proto.etcdserverpb.HashKVRequest;
import io.lattice.proto.etcdserverpb.HashKVResponse;
import io.lattice.proto.etcdserverpb.KVGrpc;
import io.lattice.proto.etcdserverpb.MaintenanceGrpc;
import io.lattice.proto.etcdserverpb.RangeRequest;
import io.lattice.proto.etcdserverpb.RangeResponse;
import io.lattice.proto.etcdserverpb.StatusRequest;
import io.lattice.proto.etcdserverpb.StatusResponse;
import io.lattice.proto.history.KeyChange;
import io.lattice.proto.store.AdoptionReport;
import io.lattice.raft.GroupHandle;
import io.lattice.statemachine.apply.StateStore;
import io.lattice.statemachine.auth.AuthState;
import io.lattice.statemachine.mvcc.PortableChanges;
import io.lattice.statemachine.mvcc.ReadView;
import io.lattice.statemachine.query.KeyspaceHash;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// One uninterrupted connection to a member of etcd. No connection survives a restore, so a member that has once shown
/// the copy's history keeps it until the connection ends. Thread-safe.
final class RelayConnection {
    private static final Logger LOG = LoggerFactory.getLogger(RelayConnection.class);

    /// The pause after a comparison that has not succeeded, because a hash burdens etcd.
    private static final Duration RETRY_PAUSE = Duration.ofSeconds(1);

    private final SourceCluster source;
    private final SourceMember member;
    private final GroupHandle group;
    private final int keyspace;
    private final Instant opened = Instant.now();
    private final ReentrantLock comparing = new ReentrantLock();
    private final AtomicBoolean failed = new AtomicBoolean();
    private final KeptAccess keptAccess = new KeptAccess();
    private volatile boolean lost;
    private volatile boolean proven;

    /// Guarded by this.
    private @Nullable Instant runningSince;

    /// Guarded by comparing.
    private Deadline retry = Blocking.deadline(Duration.ZERO);

    RelayConnection(SourceCluster source, SourceMember member, GroupHandle group, int keyspace) {
        this.source = source;
        this.member = member;
        this.group = group;
        this.keyspace = keyspace;
        member.onDisconnect(() -> lost = true);
    }

    SourceMember member() {
        return member;
    }

    /// Makes the next call choose another member.
    void noteFailure() {
        failed.set(true);
    }

    /// Returns whether a call has failed since this method was last called.
    boolean takeFailure() {
        return failed.getAndSet(false);
    }

    boolean isOpen() {
        if (!member.isConnected()) {
            lost = true;
        }
        return !lost;
    }

    /// Returns whether the connection is open, and the member continues the copy. The first caller compares the two.
    boolean continuesCopy(Deadline deadline) throws InterruptedException {
        if (!proven
                && comparing.tryLock(
                        deadline.timeRemaining(TimeUnit.NANOSECONDS), TimeUnit.NANOSECONDS)) {
            try {
                if (!proven && retry.isExpired()) {
                    proven = compare(deadline);
                    retry = Blocking.deadline(RETRY_PAUSE);
                }
            } finally {
                comparing.unlock();
            }
        }
        return proven && isOpen();
    }

    /// Returns whether the member was running when the leader last saw the copy's history in etcd, and was therefore not
    /// restored since. Unlike a hash, that also covers the users.
    boolean isOriginal(long memberId) throws InterruptedException {
        AdoptionReport report = group.keyspace(keyspace).residence().getAdoption().getReport();
        Instant seen = Instant.ofEpochSecond(report.getCurrentSecond());
        return (opened.isBefore(seen) || runningSince(memberId).isBefore(seen)) && isOpen();
    }

    private synchronized Instant runningSince(long memberId) throws InterruptedException {
        if (runningSince == null) {
            runningSince = source.runningSince(member, memberId);
        }
        return runningSince;
    }

    /// Returns whether etcd still lets a user do all that the copy allows it.
    boolean hasKeptAccess(long authRevision, AuthState copied, String user) {
        return keptAccess.test(member, authRevision, copied, user);
    }

    private boolean compare(Deadline deadline) throws InterruptedException {
        try {
            StatusResponse status =
                    member.send(
                            MaintenanceGrpc.getStatusMethod(),
                            StatusRequest.getDefaultInstance(),
                            deadline);
            if (SourceFence.count(status) > (group.keyspace(keyspace).isSwitching() ? 1 : 0)) {
                // Another store has switched from this etcd.
                return false;
            }
            return status.getDbSizeInUse() <= HashComparer.SMALL_BYTES_MAX
                    ? hasSameHash(deadline)
                    : isOriginal(status.getHeader().getMemberId())
                            && hasSameChange(status.getHeader().getRevision(), deadline);
        } catch (StatusRuntimeException e) {
            LOG.debug("the history of {} was not compared with the copy", member.endpoint(), e);
            return false;
        }
    }

    private boolean hasSameHash(Deadline deadline) throws InterruptedException {
        HashKVResponse theirs =
                member.send(
                        MaintenanceGrpc.getHashKVMethod(),
                        HashKVRequest.getDefaultInstance(),
                        deadline);
        long revision = theirs.getHeader().getRevision();
        long compacted = theirs.getCompactRevision();
        if (!isCopiedBy(revision, deadline)) {
            return false;
        }
        StateStore store = group.store();
        try (ReadView view = store.view()) {
            return view.compactRevision(keyspace) <= compacted
                    && theirs.getHash()
                            == KeyspaceHash.of(
                                    view,
                                    keyspace,
                                    revision,
                                    compacted,
                                    () -> !group.isCurrent(store));
        }
    }

    private boolean hasSameChange(long revision, Deadline deadline) throws InterruptedException {
        if (!isCopiedBy(revision, deadline)) {
            return false;
        }
        KeyChange own;
        try (ReadView view = group.store().view()) {
            Optional<KeyChange> first = CopyWriter.firstChange(view, keyspace, revision);
            if (first.isEmpty()) {
                return view.compactRevision(keyspace) == revision;
            }
            own = first.get();
        }
        RangeResponse theirs =
                member.send(
                        KVGrpc.getRangeMethod(),
                        RangeRequest.newBuilder()
                                .setKey(own.getKey())
                                .setRevision(revision)
                                .build(),
                        deadline);
        return theirs.getKvsCount() == 0
                ? own.getDeleted()
                : theirs.getKvs(0).getModRevision() == revision
                        && own.equals(
                                PortableChanges.of(
                                        PortableChanges.revision(own), theirs.getKvs(0), false));
    }

    private boolean isCopiedBy(long revision, Deadline deadline) throws InterruptedException {
        return Blocking.awaitState(
                group, () -> group.keyspace(keyspace).completeRevision() >= revision, deadline);
    }
}
