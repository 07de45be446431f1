package io.lattice.server.adoption;

import io.grpc.Deadline;
import io.lattice.gateway.groups.Blocking;
import io.lattice.proto.etcdserverpb.AuthStatusResponse;
import io.lattice.proto.history.Users;
import io.lattice.proto.store.AdoptionReport;
import io.lattice.statemachine.auth.AuthState;
import java.io.IOException;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Compares the copy's users with etcd's, and leaves changed ones for the session to fetch. One thread polls, and the
/// session's thread calls the other methods.
final class UserFollower {
    private static final Logger LOG = LoggerFactory.getLogger(UserFollower.class);

    /// The pause between two comparisons of users that are not in force, because each adds an entry to etcd's log.
    private static final Duration UNUSED_USERS_PAUSE = Duration.ofSeconds(10);

    private final AdoptedTenant tenant;
    private final SourceAccess access;
    private final SourceMember member;
    private final SourceSnapshots snapshots;
    private final AdoptionReporter reporter;
    private volatile @Nullable Users changedUsers;

    private Deadline unusedUsersDue = Blocking.deadline(Duration.ZERO);

    UserFollower(
            AdoptedTenant tenant,
            SourceAccess access,
            SourceMember member,
            SourceSnapshots snapshots,
            AdoptionReporter reporter) {
        this.tenant = tenant;
        this.access = access;
        this.member = member;
        this.snapshots = snapshots;
        this.reporter = reporter;
    }

    /// Returns users that the copy has yet to get, or null.
    @Nullable Users changedUsers() {
        return changedUsers;
    }

    void noteUsersCopied() {
        LOG.info("tenant {} has copied etcd's users", tenant.name());
        reporter.update(AdoptionReport.Builder::clearUsersOutdated);
        changedUsers = null;
    }

    /// Only a snapshot has the password hashes.
    void poll() throws IOException, InterruptedException {
        if (changedUsers != null) {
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
        boolean outdated = differ(member, own);
        if (outdated && !reporter.latest().getUsersOutdated()) {
            LOG.info(
                    "etcd's users have changed, so the clients of tenant {} wait until they are copied",
                    tenant.name());
        }
        reporter.update(report -> report.setUsersOutdated(outdated));
        if (outdated) {
            snapshots.fetch(access, member, snapshot -> changedUsers = snapshot.users());
        }
    }

    /// Returns whether etcd has other users or roles than the copy.
    static boolean differ(SourceMember member, AuthState own) {
        AuthStatusResponse theirs = member.authStatus(SourceMember.CALL_TIMEOUT);
        return theirs.getEnabled() != own.enabled()
                || Math.max(AuthState.EMPTY.revision(), theirs.getAuthRevision()) != own.revision();
    }
}
