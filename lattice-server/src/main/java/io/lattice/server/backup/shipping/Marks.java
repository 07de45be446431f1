package io.lattice.server.backup.shipping;

import com.google.common.base.Ascii;
import io.grpc.StatusRuntimeException;
import io.lattice.gateway.groups.Blocking;
import io.lattice.proto.store.BackupMark;
import io.lattice.proto.store.BackupMarkOrBuilder;
import io.lattice.raft.GroupReplica;
import io.lattice.server.admin.HostedTenant;
import io.lattice.server.backup.format.TimelineId;
import io.lattice.server.time.NodeClock;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.CancellationException;
import java.util.concurrent.ExecutionException;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// Reads and changes a tenant's backup mark, and waits for its group.
final class Marks {

    private static final int FAILURE_CHARS_MAX = 700;
    private static final Duration CATCH_UP_TIME_MAX = Duration.ofSeconds(5);

    private Marks() {}

    /// Changes the mark, and returns it once it is committed and fsynced.
    ///
    /// @param change returns the changed mark, or null if the change no longer applies
    /// @throws CancellationException if the mark was not changed, or that is not known. This node
    ///     has then usually lost its leadership, so it is no failure of the backup
    static BackupMark change(
            HostedTenant tenant, Function<BackupMark.Builder, BackupMark.@Nullable Builder> change)
            throws InterruptedException {
        try {
            return tenant.changeMark(change).get();
        } catch (ExecutionException e) {
            CancellationException cancelled = new CancellationException("the mark was not changed");
            cancelled.initCause(e);
            throw cancelled;
        }
    }

    /// Returns a second before which all acknowledged changes of a group are in this node's state. A follower may respond
    /// before its leader has applied an entry, and a leader may have been replaced.
    ///
    /// @throws CancellationException if a majority does not confirm that in time
    static long currentSecond(GroupReplica group, NodeClock clock) throws InterruptedException {
        long second = clock.epochSecond();
        try {
            Blocking.catchUp(group, Blocking.deadline(CATCH_UP_TIME_MAX));
        } catch (StatusRuntimeException e) {
            CancellationException cancelled = new CancellationException("this node may be behind");
            cancelled.initCause(e);
            throw cancelled;
        }
        return second;
    }

    /// Returns whether two marks end with the same segment.
    static boolean haveSameEnd(BackupMarkOrBuilder one, BackupMarkOrBuilder other) {
        return one.getHeld() == other.getHeld()
                && one.getSequence() == other.getSequence()
                && one.getTimeline().equals(other.getTimeline());
    }

    /// Returns the timeline that a tenant's mark names.
    static TimelineId timeline(HostedTenant tenant, BackupMark mark) {
        return new TimelineId(tenant.tenant().name(), mark.getTimeline());
    }

    /// Returns whether `backup now --accept-change` is still in effect.
    static boolean acceptsChange(BackupMark mark) {
        return mark.getAcceptedBase() > mark.getBase().getSequence();
    }

    /// Returns whether `backup now --take-over` has neither succeeded nor failed yet.
    static boolean takesOver(BackupMark mark) {
        return mark.getTakeOverRequest()
                > Math.max(mark.getServedRequests(), mark.getFailedRequests());
    }

    /// Returns the text that a mark keeps of a failure.
    static String describe(Exception failure) {
        String text = failure instanceof IOException ? failure.getMessage() : null;
        return Ascii.truncate(text == null ? failure.toString() : text, FAILURE_CHARS_MAX, "...");
    }
}
