package org.apache.ratis.server.impl;

import java.io.IOException;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import org.apache.ratis.server.storage.DiskFailure;
import org.apache.ratis.server.storage.RaftStorageMetadata;
import org.jspecify.annotations.NullMarked;

/// Stores a member's term and vote, and reports a failure as one of the log, which ends the process.
///
/// Ratis 3.3.0 fails only the request that has raised the term, and then acknowledges entries in that term. After a
/// restart in its former term, the member would let a former leader replace them.
@NullMarked
final class TermWriter {
    private static final VarHandle MEMBER = memberField();

    private TermWriter() {}

    private static VarHandle memberField() {
        try {
            return MethodHandles.privateLookupIn(ServerState.class, MethodHandles.lookup())
                    .findVarHandle(ServerState.class, "server", RaftServerImpl.class);
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException("this version of Ratis is not supported", e);
        }
    }

    /// Ratis calls this hook (`patches.txt`) with the member's monitor, so no request is accepted after a failure.
    static void store(ServerState state) throws IOException {
        try {
            state.getLog()
                    .persistMetadata(
                            RaftStorageMetadata.valueOf(
                                    state.getCurrentTerm(), state.getVotedFor()));
        } catch (IOException | RuntimeException e) {
            DiskFailure.report(
                    (RaftServerImpl) MEMBER.get(state),
                    new IOException("the Raft log's disk refused a new term or vote", e));
            throw e;
        }
    }
}
