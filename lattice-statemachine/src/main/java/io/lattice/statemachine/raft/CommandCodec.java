package io.lattice.statemachine.raft;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import io.lattice.proto.command.CommandBatch;
import java.io.IOException;

/// Decodes the bytes of a Raft log entry into a batch of proposals. Each proposal holds the
/// commands that one node submitted together.
public final class CommandCodec {
    /// Protobuf recursion limit. A request can nest transactions up to the transaction limit, at
    /// two messages per level, inside a command and a batch. The gateway enforces its own, lower
    /// limit. A request that the gateway accepted must never fail to parse here.
    private static final int RECURSION_LIMIT = 10_000;

    private CommandCodec() {}

    /// Parses a batch. Keys and values are copied, so that retaining one does not keep the whole
    /// entry in memory.
    ///
    /// @throws IOException if the entry is not a batch, because the log is corrupt or was written
    ///     by another program
    public static CommandBatch decode(ByteString logData) throws IOException {
        CodedInputStream in = logData.newCodedInput();
        in.setRecursionLimit(RECURSION_LIMIT);
        CommandBatch batch = CommandBatch.parseFrom(in);
        in.checkLastTagWas(0);
        return batch;
    }
}
