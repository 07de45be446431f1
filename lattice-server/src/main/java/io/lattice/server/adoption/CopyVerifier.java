package io.lattice.server.adoption;

import com.google.common.collect.Comparators;
import io.lattice.proto.etcdserverpb.AuthStatusResponse;
import io.lattice.proto.history.Users;
import io.lattice.proto.store.AdoptionReport;
import io.lattice.statemachine.auth.AuthState;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Compares the copy's hash and users with etcd's. Both can take long, so it runs on a thread of its own, and leaves
/// what the copy lacks for the session to fetch.
final class CopyVerifier implements Runnable {
    private static final Logger LOG = LoggerFactory.getLogger(CopyVerifier.class);

    private static final Duration USERS_PAUSE = Duration.ofSeconds(10);

    private final AdoptedTenant tenant;
    private final SourceCluster source;
    private final SourceMember member;
    private final SourceSnapshots snapshots;
    private final AdoptionReporter reporter;
    private final AtomicReference<@Nullable Users> changedUsers = new AtomicReference<>();
    private final HashComparer hashes;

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
        reporter.update(AdoptionReport.Builder::clearUsersOutdated);
        changedUsers.set(null);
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

            // Changed users get the next snapshot.
            if (!reporter.latest().getUsersOutdated() || hashes.isSmall()) {
                hashes.compareIfDue();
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
        boolean outdated = differ(member.authStatus(), tenant.state().auth());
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
