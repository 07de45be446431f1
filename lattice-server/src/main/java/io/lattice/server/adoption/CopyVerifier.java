package io.lattice.server.adoption;

import com.google.common.collect.Comparators;
import io.grpc.StatusRuntimeException;
import io.lattice.proto.etcdserverpb.AuthStatusResponse;
import io.lattice.proto.etcdserverpb.HashKVResponse;
import io.lattice.proto.history.Users;
import io.lattice.proto.store.AdoptionReport;
import io.lattice.proto.store.HashComparison;
import io.lattice.statemachine.apply.StateStore;
import io.lattice.statemachine.auth.AuthState;
import io.lattice.statemachine.keyspace.Keyspace;
import io.lattice.statemachine.keyspace.Revision;
import io.lattice.statemachine.mvcc.ReadView;
import io.lattice.statemachine.query.QueryExecutor;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.OptionalInt;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Compares the copy's hash and users with etcd's. Both can take long, so it runs on a thread of its own, and leaves
/// what the copy lacks for the session to fetch.
final class CopyVerifier implements Runnable {
    private static final Logger LOG = LoggerFactory.getLogger(CopyVerifier.class);

    private static final Duration USERS_PAUSE = Duration.ofSeconds(10);
    private static final Duration POLL_PAUSE = Duration.ofMillis(50);

    /// The pause after a hash, as a multiple of the time that etcd took.
    private static final int PAUSE_FACTOR = 50;

    private final AdoptedTenant tenant;
    private final SourceCluster source;
    private final SourceMember member;
    private final SourceSnapshots snapshots;
    private final AdoptionReporter reporter;
    private final AtomicReference<@Nullable Users> changedUsers = new AtomicReference<>();
    private volatile long compactRevision = Revision.NEVER_COMPACTED;
    private long restedNanos = System.nanoTime();

    CopyVerifier(
            AdoptedTenant tenant,
            SourceCluster source,
            SourceMember member,
            SourceSnapshots snapshots,
            AdoptionReporter reporter) {
        this.tenant = tenant;
        this.source = source;
        this.member = member;
        this.snapshots = snapshots;
        this.reporter = reporter;
    }

    /// Returns users that the copy has yet to get, or null.
    @Nullable Users changedUsers() {
        return changedUsers.get();
    }

    void noteUsersCopied() {
        reporter.update(AdoptionReport.Builder::clearUsersOutdated);
        changedUsers.set(null);
    }

    /// Returns the compact revision of etcd's last hash. Nothing else reveals a compaction at revision 0 or 1.
    long compactRevision() {
        return compactRevision;
    }

    @Override
    public void run() {
        try {
            while (true) {
                check();
                Thread.sleep(Comparators.min(USERS_PAUSE, source.config().compareInterval()));
            }
        } catch (InterruptedException e) {
            LOG.debug("the session has ended", e);
        }
    }

    private void check() throws InterruptedException {
        try {
            compareUsers();
            if (isHashDue()) {
                compareHashes();
            }
            reporter.update(AdoptionReport.Builder::clearCheckFailure);
        } catch (IOException | RuntimeException e) {
            LOG.debug("tenant {} was not compared with etcd", tenant.name(), e);
            if (!Thread.currentThread().isInterrupted()) {
                reporter.update(report -> report.setCheckFailure(SourceException.describe(e)));
            }
        }
    }

    /// Only a snapshot has the password hashes.
    private void compareUsers() throws IOException, InterruptedException {
        if (changedUsers.get() != null) {
            return;
        }
        AuthStatusResponse theirs = member.authStatus();
        AuthState own = tenant.state().auth();
        boolean outdated =
                theirs.getEnabled() != own.enabled()
                        || Math.max(AuthState.EMPTY.revision(), theirs.getAuthRevision())
                                != own.revision();
        reporter.update(report -> report.setUsersOutdated(outdated));
        if (outdated) {
            snapshots.fetch(member, snapshot -> changedUsers.set(snapshot.users()));
        }
    }

    private boolean isHashDue() {
        HashComparison last = reporter.latest().getComparison();
        long now = Instant.now().getEpochSecond();
        // The interval may have been changed, or the clock set back.
        boolean due =
                now
                                >= Math.min(
                                        last.getNextSecond(),
                                        last.getSecond() + pauseSeconds(last.getDurationMs()))
                        || now < last.getSecond();
        return due && System.nanoTime() - restedNanos >= 0;
    }

    private long pauseSeconds(long durationMs) {
        return Math.max(
                source.config().compareInterval().toSeconds(),
                TimeUnit.MILLISECONDS.toSeconds(PAUSE_FACTOR * durationMs));
    }

    /// Asks for etcd's newest revision, because it may respond to a given one with a hash from before its last compaction.
    private void compareHashes() throws InterruptedException {
        long began = System.nanoTime();
        HashKVResponse theirs;
        try {
            theirs = member.hash(0);
        } finally {
            restedNanos = System.nanoTime() + PAUSE_FACTOR * (System.nanoTime() - began);
        }
        long durationMs = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - began);
        long revision = theirs.getHeader().getRevision();
        compactRevision = theirs.getCompactRevision();
        OptionalInt own = ownHash(revision, theirs.getCompactRevision());
        if (own.isEmpty()) {
            return;
        }
        long now = Instant.now().getEpochSecond();
        HashComparison.Builder found =
                HashComparison.newBuilder()
                        .setSecond(now)
                        .setRevision(revision)
                        .setSourceHash(theirs.getHash())
                        .setOwnHash(own.getAsInt())
                        .setDurationMs(durationMs)
                        .setNextSecond(now + pauseSeconds(durationMs));
        if (own.getAsInt() == theirs.getHash()) {
            reporter.update(report -> report.setComparison(found).setEqualSecond(now));
        } else {
            addMembers(found, theirs);
            LOG.error("tenant {}: {}", tenant.name(), AdoptionVerdict.difference(found));
            reporter.update(report -> report.setComparison(found));
        }
    }

    /// Waits until the copy has a revision and a compaction. Returns nothing if a later compaction has come first.
    private OptionalInt ownHash(long revision, long compacted) throws InterruptedException {
        while (true) {
            StateStore store = tenant.group().store();
            try (ReadView view = store.view()) {
                Keyspace state = view.keyspaces().get(tenant.keyspace());
                if (state.compactRevision() > compacted) {
                    return OptionalInt.empty();
                }
                if (!state.isIncomplete()
                        && state.revision() >= revision
                        && state.compactRevision() == compacted) {
                    BooleanSupplier stopped =
                            () ->
                                    Thread.currentThread().isInterrupted()
                                            || !tenant.group().isCurrent(store);
                    return OptionalInt.of(
                            new QueryExecutor(view)
                                    .hashKv(state.id(), revision, stopped)
                                    .getHash());
                }
            }
            Thread.sleep(POLL_PAUSE);
        }
    }

    /// Adds the hashes of etcd's members, which may differ from each other. Only one of them works at a time.
    private void addMembers(HashComparison.Builder found, HashKVResponse first) {
        for (SourceMember other : source.members()) {
            try {
                HashKVResponse hash =
                        other.equals(member) ? first : other.hash(found.getRevision());
                if (hash.getCompactRevision() == first.getCompactRevision()) {
                    found.addMembersBuilder().setEndpoint(other.endpoint()).setHash(hash.getHash());
                }
            } catch (StatusRuntimeException e) {
                LOG.warn("a member of etcd was not compared: {}", SourceException.describe(e));
            }
        }
    }
}
