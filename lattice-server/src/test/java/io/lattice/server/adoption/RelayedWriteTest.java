package io.lattice.server.adoption;

import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.lattice.proto.command.Command;
import io.lattice.proto.command.ResidenceStep;
import io.lattice.proto.etcdserverpb.PutRequest;
import io.lattice.statemachine.apply.StoreDriver;
import io.lattice.statemachine.mvcc.ReadView;
import io.lattice.statemachine.txn.Refusal;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class RelayedWriteTest {
    private static Command.Builder command(long epoch) {
        return Command.newBuilder().setKeyspace(StoreDriver.KEYSPACE).setRoutingEpoch(epoch);
    }

    @Test
    void aWriteThatWasAdmittedBeforeARevocationIsNotRelayed(@TempDir Path root) {
        PutRequest put = PutRequest.newBuilder().setKey(ByteString.copyFromUtf8("k")).build();
        ResidenceStep.Builder revocation = ResidenceStep.newBuilder().setEpoch(2);
        revocation.getCreateBuilder().setKeepData(true);
        try (StoreDriver driver = StoreDriver.create(root.resolve("store"))) {
            driver.apply(command(1).setResidenceStep(revocation).build());

            try (ReadView view = driver.store().view()) {
                assertThatThrownBy(
                                () -> RelayedWrite.authorize(command(1).setPut(put).build(), view))
                        .hasMessageContaining(Refusal.FENCED.text());
                assertThatCode(() -> RelayedWrite.authorize(command(2).setPut(put).build(), view))
                        .doesNotThrowAnyException();
            }
        }
    }
}
