package org.apache.ratis.server.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServerConfigKeys.Log.CorruptionPolicy;
import org.apache.ratis.util.SizeInBytes;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class MetaFilesTest {
    @TempDir Path folder;

    private RaftStorageImpl open() throws IOException {
        RaftStorageImpl storage =
                StorageImplUtils.newRaftStorage(
                        folder.toFile(),
                        SizeInBytes.ZERO,
                        RaftStorage.StartupOption.RECOVER,
                        CorruptionPolicy.EXCEPTION);
        storage.initialize();
        return storage;
    }

    private static RaftStorageMetadata vote(long term) {
        return RaftStorageMetadata.valueOf(term, RaftPeerId.valueOf("n1~a"));
    }

    @Test
    void aTermThatCannotBeWrittenLeavesTheFormerOne() throws IOException {
        try (RaftStorageImpl storage = open()) {
            storage.getMetadataFile().persist(vote(7));
            Files.createSymbolicLink(folder.resolve("current/raft-meta.tmp"), Path.of("/dev/full"));

            assertThatThrownBy(() -> storage.getMetadataFile().persist(vote(8)))
                    .hasMessageContaining("raft-meta can't be written")
                    .hasMessageContaining("No space left");
        }

        try (RaftStorageImpl storage = open()) {
            assertThat(storage.getMetadataFile().getMetadata()).isEqualTo(vote(7));
        }
    }

    @Test
    void anUnreadableConfigurationIsNotAnAbsentOne() throws IOException {
        try (RaftStorageImpl storage = open()) {
            assertThat(storage.readRaftConfiguration()).isNull();

            Files.createDirectory(folder.resolve("current/raft-meta.conf"));

            assertThatThrownBy(storage::readRaftConfiguration)
                    .hasMessageContaining("raft-meta.conf can't be read");
        }
    }
}
