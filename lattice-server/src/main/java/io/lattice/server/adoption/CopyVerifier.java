package io.lattice.server.adoption;

import com.google.common.collect.Comparators;
import com.google.common.collect.Iterables;
import io.grpc.Deadline;
import io.lattice.gateway.groups.Blocking;
import io.lattice.proto.etcdserverpb.AuthStatusResponse;
import io.lattice.proto.history.Users;
import io.lattice.proto.store.AdoptionReport;
import io.lattice.statemachine.auth.AuthState;
import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Compares the copy's hash and users with etcd's, and leaves changed users for the session to fetch. Each comparison
/// has a thread of its own, because clients wait for changed users, and a hash can take minutes.
final class CopyVerifier {
    private static final Logger LOG = LoggerFactory.getLogger(CopyVerifier.class);

    private static final Duration USERS_PAUSE = Duration.ofSeconds(1);

    /// The pause between two comparisons of users that are not in force, because each adds an entry to etcd's log.
    private static final Duration UNUSED_USERS_PAUSE = Duration.ofSeconds(10);

    private static final Duration HASH_POLL_PAUSE = Duration.ofSeconds(10);

    private final AdoptedTenant tenant;
    private final SourceCluster source;
    private final SourceMember member;
    private final SourceSnapshots snapshots;
    private final AdoptionReporter reporter;
    private final AtomicReference<@Nullable Users> changedUsers = new AtomicReference<>();
    private final HashComparer hashes;

    /// Why the last comparisons have failed, by subject. Guarded by this.
    private final Map<String, String> failures = new TreeMap<>();

    /// Only the thread that compares users uses this.
    private Deadline unusedUsersDue = Blocking.deadline(Duration.ZERO);

    private interface Comparison {
        void run() throws IOException, InterruptedException;
    }

    CopyVerifier(
            AdoptedTenant tenant,
            SourceCluster source,
            SourceMember member,
            SourceSnapshots snapshots,
            AdoptionReporter reporter,
            HashComparer hashes) {
        this.hashes = hashes;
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
        LOG.info("tenant {} has copied etcd's users", tenant.name());
        reporter.update(AdoptionReport.Builder::clearUsersOutdated);
        changedUsers.set(null);
    }

    /// Compares the users until the thread is interrupted.
    void followUsers() {
        repeat("users", USERS_PAUSE, this::compareUsers);
    }

    /// Compares the hashes until the thread is interrupted.
    void followHashes() {
        repeat(
                "hashes",
                Comparators.min(HASH_POLL_PAUSE, source.access().config().compareInterval()),
                this::compareHashes);
    }

    private void repeat(String subject, Duration pause, Comparison comparison) {
        try {
            while (true) {
                try {
                    comparison.run();
                    report(subject, null);
                } catch (IOException | RuntimeException e) {
                    LOG.debug(
                            "the {} of tenant {} were not compared with etcd's",
                            subject,
                            tenant.name(),
                            e);
                    if (!Thread.currentThread().isInterrupted()) {
                        report(subject, SourceException.describe(e));
                    }
                }
                Thread.sleep(pause);
            }
        } catch (InterruptedException e) {
            LOG.debug("the session has ended", e);
        }
    }

    /// Records why the check of a subject has failed, or null if it has passed.
    synchronized void report(String subject, @Nullable String failure) {
        failures.compute(subject, (_, _) -> failure);
        String first = Iterables.getFirst(failures.values(), "");
        reporter.update(report -> report.setCheckFailure(first));
    }

    private void compareHashes() throws IOException, InterruptedException {
        // Changed users get the next snapshot.
        if (!reporter.latest().getUsersOutdated() || hashes.isSmall()) {
            hashes.compareIfDue();
        }
    }

    /// Only a snapshot has the password hashes.
    private void compareUsers() throws IOException, InterruptedException {
        if (changedUsers.get() != null) {
            return;
        }
        AuthState own = tenant.state().auth();
        if (!own.enabled()
                && !unusedUsersDue.isExpired()
                && !reporter.latest().getUsersOutdated()
                && member.position(false, SourceMember.CALL_TIMEOUT).admitsLike(own)) {
            return;
        }
        unusedUsersDue = Blocking.deadline(UNUSED_USERS_PAUSE);
        boolean outdated = differ(member.authStatus(), own);
        if (outdated && !reporter.latest().getUsersOutdated()) {
            LOG.info(
                    "etcd's users have changed, so the clients of tenant {} wait until they are copied",
                    tenant.name());
        }
        reporter.update(report -> report.setUsersOutdated(outdated));
        if (outdated) {
            snapshots.fetch(member, snapshot -> changedUsers.set(snapshot.users()));
        }
    }

    /// Returns whether etcd has other users or roles than the copy.
    static boolean differ(AuthStatusResponse theirs, AuthState own) {
        return theirs.getEnabled() != own.enabled()
                || Math.max(AuthState.EMPTY.revision(), theirs.getAuthRevision()) != own.revision();
    }
}
