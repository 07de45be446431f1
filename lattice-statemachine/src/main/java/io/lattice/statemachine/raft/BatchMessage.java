package io.lattice.statemachine.raft;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.WireFormat;
import io.lattice.proto.command.CommandBatch;
import java.io.IOException;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.protocol.Message;

/// The Ratis message with which a leader submits a batch of commands to its own Raft log. The batch
/// becomes one log entry, and can combine the commands of many clients. The message holds the
/// encoded entry, and the parsed batch so that the leader need not parse what it has just encoded.
/// It also tracks whether Ratis may have appended the entry. Until then, the leader can withdraw
/// the batch and be sure that it never takes effect.
///
/// The batch is appended in the term in which it was created, or not at all. A call into Ratis can
/// stall while the node loses and regains leadership. Without this rule, the stalled batch could be
/// appended after batches that were accepted later.
public final class BatchMessage implements Message {
    private static final long NOT_APPENDED = -1;
    private static final long WITHDRAWN = -2;

    private final CommandBatch batch;
    private final long term;
    private final ByteString content;

    /// The term of the appended entry, or `NOT_APPENDED` or `WITHDRAWN`.
    private final AtomicLong appended = new AtomicLong(NOT_APPENDED);

    /// Encodes a batch for submission.
    ///
    /// @param term the term in which this node is the leader
    public BatchMessage(CommandBatch batch, long term) {
        this.batch = batch;
        this.term = term;
        this.content = batch.toByteString();
    }

    /// Returns whether a log entry is a batch that a node may acknowledge before it has fsynced it.
    /// Does not parse the batch's proposals.
    ///
    /// @throws IOException if the entry is corrupt
    public static boolean maySyncLater(LogEntryProto entry) throws IOException {
        if (!entry.hasStateMachineLogEntry()) {
            return false;
        }
        CodedInputStream in = entry.getStateMachineLogEntry().getLogData().newCodedInput();
        for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
            if (WireFormat.getTagFieldNumber(tag) == CommandBatch.SYNC_LATER_FIELD_NUMBER
                    && WireFormat.getTagWireType(tag) == WireFormat.WIRETYPE_VARINT) {
                return in.readBool();
            }
            in.skipField(tag);
        }
        return false;
    }

    public CommandBatch batch() {
        return batch;
    }

    @Override
    public ByteString getContent() {
        return content;
    }

    /// Returns the term of the entry if it may have been appended, otherwise -1.
    public long appendTerm() {
        return Math.max(appended.get(), NOT_APPENDED);
    }

    /// Records that Ratis is about to append this batch.
    ///
    /// @param now the term that the entry would have
    /// @return false if the batch must not be appended, because it was created in another term or
    ///     was withdrawn
    public boolean beginAppend(long now) {
        return now == term && appended.compareAndSet(NOT_APPENDED, now);
    }

    /// Prevents the batch from being appended, unless appending has begun. This works because Ratis
    /// calls `preAppendTransaction`, and so [#beginAppend], before any append.
    ///
    /// @return true if the batch is not in the log and never will be; false if it may or may not be
    public boolean withdraw() {
        return appended.compareAndSet(NOT_APPENDED, WITHDRAWN) || appended.get() == WITHDRAWN;
    }
}
