package io.lattice.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.lattice.raft.log.LogEntries;
import io.lattice.raft.log.RaftFolders;
import io.lattice.raft.log.TermFile;
import io.lattice.raft.member.NodeSettings;
import io.lattice.raft.member.RaftIdentity;
import io.lattice.raft.member.TestNodeSettings;
import io.lattice.statemachine.backup.RestoredState;
import io.lattice.statemachine.raft.CommittedConfiguration;
import io.lattice.statemachine.storage.DamagedFile;
import java.io.IOException;
import java.io.Reader;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Properties;
import java.util.UUID;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.server.raftlog.segmented.SegmentedRaftLogOutputStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Each file of version 0.4.0 gains a checksum, still reads as it did in that version, and is then refused after any flip.
class FileChecksumsTest {
    @TempDir Path root;

    private static Properties unchecked(Path file) throws IOException {
        Properties properties = new Properties();
        try (Reader in = Files.newBufferedReader(file)) {
            properties.load(in);
        }
        return properties;
    }

    private static LogEntryProto configuration(long term, long index) {
        LogEntryProto.Builder entry = LogEntryProto.newBuilder().setTerm(term).setIndex(index);
        entry.getConfigurationEntryBuilder()
                .addPeersBuilder()
                .setId(ByteString.copyFromUtf8("n1~0a0b0c0d"))
                .setAddress("127.0.0.1:2380");
        return entry.build();
    }

    @Test
    void theTermFileIsChecked() throws Exception {
        Path file = Files.writeString(root.resolve("raft-meta"), "#\nterm=12\nvotedFor=n2~1\n");
        Properties before = unchecked(file);

        new TermFile(root).verify();

        assertThat(unchecked(file)).isEqualTo(before);
        EveryBit.assertEachIsRefused(file, new TermFile(root)::verify);
        new TermFile(root).verify();
    }

    @Test
    void anEmptiedTermFileIsRefusedUnlessItsLogWasNeverMade() throws IOException {
        RaftFolders folders = new RaftFolders(root, UUID.randomUUID());
        Path file = Files.createFile(Files.createDirectories(folders.log()).resolve("raft-meta"));

        folders.discardHalfMade(true);
        assertThatThrownBy(new TermFile(folders.log())::verify)
                .hasMessageContainingAll(file + " is damaged", DamagedFile.PROCEDURE);

        folders.discardHalfMade(false);
        assertThat(folders.hasLog()).isFalse();
    }

    /// The terms 16 and 34 look like the tags of the fields that follow.
    @ParameterizedTest
    @ValueSource(longs = {0, 1, 16, 34, 1_000})
    void theConfigurationIsChecked(long term) throws Exception {
        CommittedConfiguration stored = new CommittedConfiguration(root);
        LogEntryProto entry = configuration(term, term);
        Files.write(stored.file(), entry.toByteArray());

        stored.verify();

        // Equality includes unknown fields, which an earlier version would pass on.
        assertThat(LogEntryProto.parseFrom(Files.readAllBytes(stored.file()))).isEqualTo(entry);
        EveryBit.assertEachIsRefused(stored.file(), stored::verify);
        stored.verify();
    }

    @Test
    void bothIdentityFilesAreChecked() throws Exception {
        NodeSettings settings = TestNodeSettings.of(root, "n1");
        List<Path> directories = List.of(settings.dataDirectory(), settings.walDirectory());
        for (Path directory : directories) {
            Files.writeString(
                    Files.createDirectories(directory).resolve("IDENTITY"),
                    "cluster_id=%s\nraft_id=n1~0a0b0c0d\n".formatted(settings.clusterId()));
        }
        Properties before = unchecked(settings.dataDirectory().resolve("IDENTITY"));

        RaftIdentity.open(settings).close();

        for (Path directory : directories) {
            Path file = directory.resolve("IDENTITY");
            assertThat(unchecked(file)).isEqualTo(before);
            EveryBit.assertEachIsRefused(file, () -> RaftIdentity.open(settings).close());
        }
    }

    @Test
    void theOriginAndTheTermOfARestoredStateAreChecked() throws Exception {
        Path folder = Files.createDirectories(root.resolve(RestoredState.FOLDER));
        Path origin = Files.writeString(folder.resolve("ORIGIN"), "forced-1");
        Path term = Files.writeString(folder.resolve("TERM"), "7");
        RestoredState state = RestoredState.waitingIn(root);

        state.addChecksums();

        assertThat(Files.readString(origin).strip())
                .isEqualTo("forced-1")
                .isEqualTo(state.origin());
        assertThat(state.term()).isEqualTo(7);
        EveryBit.assertEachIsRefused(origin, state::origin);
        EveryBit.assertEachIsRefused(term, state::term);
    }

    @Test
    void aClosedSegmentIsChecked() throws Exception {
        Path file = root.resolve("log_0-2");
        try (var out =
                new SegmentedRaftLogOutputStream(
                        file.toFile(), false, 1 << 20, 1 << 12, ByteBuffer.allocate(1 << 12))) {
            for (int index = 0; index < 3; index++) {
                out.write(configuration(1, index));
            }
        }

        EveryBit.assertEachIsRefused(file, () -> LogEntries.read(root, _ -> {}));
    }
}
