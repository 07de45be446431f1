package io.lattice.statemachine.raft;

import static org.assertj.core.api.Assertions.assertThat;

import io.lattice.statemachine.apply.LogPosition;
import io.lattice.statemachine.storage.FileTrees;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.apache.ratis.server.protocol.TermIndex;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Which checkpoints stay on the disk.
class CheckpointStorageTest {
    @TempDir Path root;
    private CheckpointStorage storage;

    @BeforeEach
    void open() throws IOException {
        storage = new CheckpointStorage(root);
        storage.discardUnfinished();
        storage.recover();
    }

    @Test
    void aStartDeletesWhatTheLastProcessDidNotFinish() throws IOException {
        table(storage.scratch("checkpoint").resolve("000001.sst"), 1);
        table(root.resolve("tmp/snapshot-of-an-earlier-version/checkpoint-1-10/000001.sst"), 1);

        storage.discardUnfinished();
        storage.recover();

        assertThat(root.resolve("tmp")).isEmptyDirectory();
    }

    @Test
    void aCheckpointThatIsBeingSentOutlivesADefragmentation() throws IOException {
        Checkpointer checkpointer = new Checkpointer(storage, new LogBounds(1, 0, () -> 1), null);
        FollowerHold hold = checkpointer.newHold();
        Path sent = publish(10);
        hold.keepCheckpoint(null);
        Path between = publish(20);
        Path newest = publish(30);

        storage.deleteAllButNewest();

        assertThat(sent).exists();
        assertThat(between).doesNotExist();

        hold.keepLogFrom(10);
        checkpointer.close();

        assertThat(FileTrees.list(root.resolve("snapshots"))).containsExactly(newest);
    }

    @Test
    void aCheckpointThatIsBeingSentOutlivesAnyNumberOfNewerOnes() throws IOException {
        FollowerHold hold = new FollowerHold(storage, () -> {});
        storage.holds().add(hold);
        Path sent = publish(1);
        publish(2);
        assertThat(hold.keepCheckpoint(TermIndex.valueOf(1, 1)).getIndex()).isEqualTo(1);

        for (int index = 3; index < 25; index++) {
            publish(index);
        }

        assertThat(sent).exists();
        assertThat(hold.keepCheckpoint(TermIndex.valueOf(1, 2)).getIndex()).isEqualTo(24);
    }

    private Path publish(long index) throws IOException {
        Files.createDirectories(storage.database());
        Path made = storage.scratch("checkpoint");
        table(made.resolve("000001.sst"), 1);
        storage.publish(made, new LogPosition(1, index));
        return root.resolve("snapshots/checkpoint-1-" + index);
    }

    /// Five checkpoints, each with a table that the database has no more.
    @Test
    void oldCheckpointsTakeNoMoreThanTheDatabase() throws IOException {
        long tableBytes = 50L << 20;
        table(storage.database().resolve("000001.sst"), 120L << 20);

        for (int i = 1; i <= 5; i++) {
            Path made = storage.scratch("checkpoint");
            table(made.resolve("00010" + i + ".sst"), tableBytes);
            Files.createLink(made.resolve("000001.sst"), storage.database().resolve("000001.sst"));
            storage.publish(made, new LogPosition(1, i * 10));
        }

        try (Stream<Path> kept = Files.list(root.resolve("snapshots"))) {
            assertThat(kept.map(path -> path.getFileName().toString()))
                    .containsExactlyInAnyOrder(
                            "checkpoint-1-50", "checkpoint-1-40", "checkpoint-1-30");
        }
    }

    private static void table(Path file, long bytes) throws IOException {
        Files.createDirectories(file.getParent());
        try (RandomAccessFile table = new RandomAccessFile(file.toFile(), "rw")) {
            table.setLength(bytes);
        }
    }
}
