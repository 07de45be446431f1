package io.lattice.raft.log;

import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lattice.statemachine.raft.LogExtent;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServerConfigKeys.Log.CorruptionPolicy;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.server.storage.RaftStorageMetadata;
import org.apache.ratis.util.SizeInBytes;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class OpenedLogTest {
    @TempDir Path root;

    @Test
    void aStartIsRefusedIfRatisHasAnotherTermOrVoteThanTheFile() throws IOException {
        try (RaftStorage storage =
                RaftStorage.newBuilder()
                        .setDirectory(root.toFile())
                        .setOption(RaftStorage.StartupOption.FORMAT)
                        .setLogCorruptionPolicy(CorruptionPolicy.EXCEPTION)
                        .setStorageFreeSpaceMin(SizeInBytes.valueOf(0))
                        .build()) {
            storage.initialize();
            storage.getMetadataFile()
                    .persist(RaftStorageMetadata.valueOf(3, RaftPeerId.valueOf("n2")));
            Path folder = root.resolve("current");
            OpenedLog log = new OpenedLog(folder, LogExtent.NONE);
            assertThatCode(() -> log.requireBallot(storage)).doesNotThrowAnyException();

            for (String other : new String[] {"term=4\nvotedFor=n2\n", "term=3\nvotedFor=n1\n"}) {
                Files.writeString(folder.resolve(TermFile.NAME), other);

                assertThatThrownBy(() -> log.requireBallot(storage))
                        .hasMessageContaining(folder.toString(), "start the node again");
            }
        }
    }
}
