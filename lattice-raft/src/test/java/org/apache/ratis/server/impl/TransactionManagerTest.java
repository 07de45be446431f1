package org.apache.ratis.server.impl;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.protocol.ClientId;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(120)
class TransactionManagerTest extends SteppedMember {
    @Test
    void aFollowerKeepsNoContextOfAnEntryThatIsNotApplied() {
        LogEntryProto.Builder entry = LogEntryProto.newBuilder().setTerm(1);
        entry.getStateMachineLogEntryBuilder().setClientId(ClientId.randomId().toByteString());

        member.getRaftLog().append(List.of(entry.build())).forEach(CompletableFuture::join);

        assertThat(member.getTransactionContext(entry.build(), false)).isNull();
    }
}
