package io.lattice.raft.log;

import static org.assertj.core.api.Assertions.assertThat;

import com.code_intelligence.jazzer.junit.FuzzTest;
import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.lattice.proto.command.CommandBatch;
import io.lattice.statemachine.raft.BatchMessage;
import io.lattice.statemachine.raft.CommandCodec;
import java.io.IOException;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.StateMachineLogEntryProto;

/// Any bytes as the content of a log entry are commands, or damaged.
class LogEntryFuzzTest {
    @FuzzTest
    void anyEntry(byte[] data) throws IOException {
        CommandBatch batch;
        try {
            batch = CommandCodec.decode(ByteString.copyFrom(data));
        } catch (InvalidProtocolBufferException damaged) {
            assertThat(damaged).hasMessageMatching("(?s).+");
            return;
        }

        ByteString written = batch.toByteString();

        assertThat(CommandCodec.decode(written)).isEqualTo(batch);
        assertThat(BatchMessage.maySyncLater(entry(written))).isEqualTo(batch.getSyncLater());
    }

    private static LogEntryProto entry(ByteString content) {
        return LogEntryProto.newBuilder()
                .setStateMachineLogEntry(StateMachineLogEntryProto.newBuilder().setLogData(content))
                .build();
    }
}
