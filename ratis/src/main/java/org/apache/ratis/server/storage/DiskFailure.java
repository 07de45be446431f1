package org.apache.ratis.server.storage;

import java.io.IOException;
import org.apache.ratis.server.RaftServer;
import org.jspecify.annotations.NullMarked;

/// Reports a failed change of a member's files to its state machine, which ends the process.
@NullMarked
public final class DiskFailure {
    private DiskFailure() {}

    /// A failure to put a snapshot in place. It may concern the data's disk instead of the log's.
    public static final class PlacingException extends IOException {
        public PlacingException(Exception cause) {
            super("a received snapshot can't be put in place", cause);
        }
    }

    /// Reports a failure, unless the member is being closed. Such a member accepts no requests, and
    /// its directory may be gone.
    public static void report(RaftServer.Division member, Exception failure) {
        if (member.getInfo().isAlive()) {
            member.getStateMachine().event().notifyLogFailed(failure, null);
        }
    }
}
