package org.apache.ratis.server.impl;

import java.io.IOException;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.util.List;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotReplyProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotResult;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.server.storage.DiskFailure;
import org.apache.ratis.util.function.CheckedRunnable;
import org.jspecify.annotations.NullMarked;

/// Installs a received snapshot and its configuration in one step, under the member's monitor.
///
/// Ratis 3.3.0 adopts the configuration of every snapshot request, even of one that it refuses. It also keeps the
/// entries behind a snapshot, whether or not they continue it.
@NullMarked
public final class SnapshotInstallation {
    private static final VarHandle UPDATER_STATE = updaterStateField();

    private SnapshotInstallation() {}

    /// Initializes this class, so that a node fails at its start if Ratis lacks the private field.
    public static void resolve() {}

    private static VarHandle updaterStateField() {
        try {
            return MethodHandles.privateLookupIn(StateMachineUpdater.class, MethodHandles.lookup())
                    .findVarHandle(
                            StateMachineUpdater.class, "state", StateMachineUpdater.State.class);
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException("this version of Ratis is not supported", e);
        }
    }

    /// Handles the last request of a transfer. No append may be in flight. A failure after the first change of a file
    /// ends the process.
    ///
    /// @param request carries the configuration under the snapshot's index
    /// @param syncLogFolder makes the deletion of segments durable
    /// @throws IOException if the snapshot cannot be installed now; the leader then sends it again
    public static InstallSnapshotReplyProto complete(
            RaftServer.Division division,
            InstallSnapshotRequestProto request,
            CheckedRunnable<IOException> syncLogFolder)
            throws IOException {
        RaftServerImpl member = (RaftServerImpl) division;
        ServerState state = member.getState();
        TermIndex last = TermIndex.valueOf(request.getSnapshotChunk().getTermIndex());
        synchronized (member) {
            // A change of the role would wait for threads that need the monitor.
            if (!member.getInfo().isFollower()
                    || state.getCurrentTerm() != request.getLeaderTerm()) {
                throw new IOException("this member no longer follows the sender of the snapshot");
            }
            requireApplying(state);
            if (state.getLog().contains(last)) {
                commit(state, last);
            }
            try {
                return install(member, request, last, syncLogFolder);
            } catch (IOException | RuntimeException e) {
                // Ratis may have paused the state machine, and would never resume it.
                DiskFailure.report(member, new DiskFailure.PlacingException(e));
                throw e;
            }
        }
    }

    /// Makes the apply thread reinitialize the state machine, and continue after its latest snapshot. The log
    /// stays as it is.
    ///
    /// @throws IOException if that is not possible now
    public static void reload(RaftServer.Division division) throws IOException {
        RaftServerImpl member = (RaftServerImpl) division;
        synchronized (member) {
            requireApplying(member.getState());
            member.getStateMachine().pause();
            member.getState().getStateMachineUpdater().reloadStateMachine();
        }
    }

    /// An apply thread that is reloading would forget the next snapshot, and stop applying entries.
    private static void requireApplying(ServerState state) throws IOException {
        if (UPDATER_STATE.getVolatile(state.getStateMachineUpdater())
                != StateMachineUpdater.State.RUNNING) {
            throw new IOException(
                    "the previous snapshot is still being installed, or the member is closing");
        }
    }

    private static InstallSnapshotReplyProto install(
            RaftServerImpl member,
            InstallSnapshotRequestProto request,
            TermIndex last,
            CheckedRunnable<IOException> syncLogFolder)
            throws IOException {
        ServerState state = member.getState();
        RaftLog log = state.getLog();
        if (log.getLastCommittedIndex() < last.getIndex() && log.getNextIndex() > last.getIndex()) {
            // These entries conflict with a committed one.
            state.truncate(last.getIndex());
            var _ = log.truncate(last.getIndex()).join();
            syncLogFolder.run();
        }
        InstallSnapshotReplyProto reply =
                member.installSnapshot(
                        request.toBuilder().clearLastRaftConfigurationLogEntryProto().build());
        if (reply.getResult() == InstallSnapshotResult.SUCCESS) {
            state.updateConfiguration(List.of(request.getLastRaftConfigurationLogEntryProto()));
        }
        return reply;
    }

    /// Makes the snapshot needless, so that the entries which this member has acknowledged behind it stay.
    private static void commit(ServerState state, TermIndex last) throws IOException {
        var _ = state.updateCommitIndex(last.getIndex(), state.getCurrentTerm(), false);
        if (state.getLog().getLastCommittedIndex() < last.getIndex()) {
            throw new IOException(
                    "the log has the snapshot's last entry, but has not stored it yet");
        }
    }
}
