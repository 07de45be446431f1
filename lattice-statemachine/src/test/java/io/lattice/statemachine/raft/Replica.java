package io.lattice.statemachine.raft;

import static org.assertj.core.api.Assertions.assertThat;

import io.lattice.proto.command.CommandBatch;
import io.lattice.proto.command.LeaseTicked;
import io.lattice.proto.etcdserverpb.ResponseHeader;
import io.lattice.statemachine.apply.LogPosition;
import io.lattice.statemachine.apply.StateStore;
import io.lattice.statemachine.mvcc.SweepLimits;
import io.lattice.statemachine.storage.FileTrees;
import io.lattice.statemachine.storage.StoreOptions;
import io.lattice.statemachine.txn.Outcome;
import io.lattice.statemachine.txn.ResponseHeaders;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.Stream;
import org.apache.ratis.proto.RaftProtos.FileChunkProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto.SnapshotChunkProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftPeerRole;
import org.apache.ratis.proto.RaftProtos.TermIndexProto;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.RaftServerConfigKeys.Log.CorruptionPolicy;
import org.apache.ratis.server.storage.FileChunkReader;
import org.apache.ratis.server.storage.FileInfo;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.server.storage.SnapshotManager;
import org.apache.ratis.server.storage.StorageImplUtils;
import org.apache.ratis.statemachine.SnapshotInfo;
import org.apache.ratis.statemachine.TransactionContext;
import org.apache.ratis.util.SizeInBytes;
import org.jspecify.annotations.Nullable;

/// A state machine on its own files, with a log that it shares with others, handled as Ratis handles it. One thread.
final class Replica implements ApplyListener, AutoCloseable {
    private static final RaftGroupId GROUP = RaftGroupId.valueOf(new UUID(0, 1));
    private static final int CHUNK_BYTES_MAX = 64 << 20;

    /// Ratis' log, which would be cut, isn't there.
    private static final LogBounds NEVER = new LogBounds(Long.MAX_VALUE, Long.MAX_VALUE, () -> 1);

    private final long origin;
    private final Path folder;
    private final StoreOptions options;
    private final SweepLimits limits;
    private final List<LogEntryProto> log;
    private final Map<Long, List<List<Outcome>>> outcomes;
    private final RaftStorage raft;
    private LatticeStateMachine machine;
    private long next;
    private int transfers;

    /// What the disk holds after a crash. Null for nothing.
    private @Nullable Path image;

    /// Answers until the image is made; negative for no image.
    private int answersUntilImage = -1;

    /// @param origin whose proposals it answers; 0 for all
    /// @param outcomes of all entries, by index: who answers all fills them in, and the others come to the same
    Replica(
            long origin,
            Path folder,
            StoreOptions options,
            SweepLimits limits,
            List<LogEntryProto> log,
            Map<Long, List<List<Outcome>>> outcomes)
            throws IOException {
        this.origin = origin;
        this.folder = folder;
        this.options = options;
        this.limits = limits;
        this.log = log;
        this.outcomes = outcomes;
        this.raft =
                RaftStorage.newBuilder()
                        .setDirectory(folder.resolve("raft").toFile())
                        .setOption(RaftStorage.StartupOption.FORMAT)
                        .setLogCorruptionPolicy(CorruptionPolicy.EXCEPTION)
                        .setStorageFreeSpaceMin(SizeInBytes.valueOf(0))
                        .build();
        raft.initialize();
        this.machine = open();
    }

    private Path data() {
        return folder.resolve("data");
    }

    private LatticeStateMachine open() throws IOException {
        LogExtent extent = log.isEmpty() ? LogExtent.NONE : new LogExtent(0, log.size() - 1);
        LatticeStateMachine opened =
                new LatticeStateMachine(data(), options, limits, NEVER, extent, false, this);
        opened.answerWith(this::header);
        opened.initialize(server(), GROUP, raft);
        next = firstAfterSnapshot(opened);
        return opened;
    }

    /// Asked for its name only.
    private RaftServer server() {
        RaftPeerId name = RaftPeerId.valueOf("n" + origin);
        return (RaftServer)
                Proxy.newProxyInstance(
                        RaftServer.class.getClassLoader(),
                        new Class<?>[] {RaftServer.class},
                        (_, method, _) -> {
                            if (method.getName().equals("getDivision")) {
                                throw new IOException("this replica has no Raft log");
                            }
                            assertThat(method.getName()).isEqualTo("getId");
                            return name;
                        });
    }

    /// Where Ratis goes on.
    private static long firstAfterSnapshot(LatticeStateMachine machine) {
        SnapshotInfo latest = machine.getLatestSnapshot();
        return latest == null ? 0 : latest.getIndex() + 1;
    }

    StateStore store() {
        return machine.store();
    }

    /// Whether it has all of the log.
    boolean isUpToDate() {
        return next == log.size();
    }

    /// Applies the next entry.
    void apply() {
        LogEntryProto entry = log.get((int) next);
        if (entry.hasStateMachineLogEntry()) {
            machine.applyTransaction(
                            TransactionContext.newBuilder()
                                    .setServerRole(RaftPeerRole.FOLLOWER)
                                    .setStateMachine(machine)
                                    .setLogEntry(entry)
                                    .build())
                    .join();
        } else {
            machine.notifyTermIndexUpdated(entry.getTerm(), entry.getIndex());
        }
        next++;
    }

    /// An orderly stop and a start.
    void restart() throws IOException {
        stop();
        machine = open();
    }

    private void stop() throws IOException {
        machine.expectClose();
        machine.close();
    }

    private ResponseHeader header(long revision) {
        if (answersUntilImage >= 0 && answersUntilImage-- == 0) {
            image = folder.resolve("image");
            try {
                FileTrees.delete(image);
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
            machine.store().checkpoint(image);
        }
        return ResponseHeaders.REVISION_ONLY.at(revision);
    }

    /// Ends as if killed while it applies the next entry, with so many answers given, and starts with what was stored by then. If
    /// the entry has fewer, that is what the disk had before.
    void crashWhileApplying(int answers) throws IOException {
        if (isUpToDate()) {
            return;
        }
        answersUntilImage = answers;
        apply();
        answersUntilImage = -1;
        stop();
        begin(image);
    }

    /// Starts with a store that others have made.
    void replaceStore(Path other) throws IOException {
        stop();
        begin(other);
    }

    private void begin(@Nullable Path store) throws IOException {
        FileTrees.delete(data());
        if (store != null) {
            Path database = new CheckpointStorage(data()).database();
            Files.createDirectories(database);
            try (Stream<Path> files = Files.list(store)) {
                for (Path file : (Iterable<Path>) files::iterator) {
                    Files.copy(file, database.resolve(file.getFileName()));
                }
            }
        }
        machine = open();
    }

    /// Gets a leader's newest snapshot if that is ahead, by Ratis' own code.
    void install(Replica leader) throws IOException {
        SnapshotInfo sent = leader.machine.getLatestSnapshot();
        if (sent == null || sent.getIndex() < next) {
            return;
        }
        InstallSnapshotRequestProto request = request(sent);
        SnapshotManager receiver =
                StorageImplUtils.newSnapshotManager(
                        RaftPeerId.valueOf("n" + origin),
                        raft::getStorageDir,
                        machine.getStateMachineStorage());
        receiver.appendSnapshot(request, machine);
        machine.pause();
        receiver.finalizeSnapshot(request);
        machine.reinitialize();
        next = firstAfterSnapshot(machine);
        assertThat(next).isEqualTo(sent.getIndex() + 1);
    }

    private InstallSnapshotRequestProto request(SnapshotInfo sent) throws IOException {
        SnapshotChunkProto.Builder chunk =
                SnapshotChunkProto.newBuilder()
                        .setRequestId("transfer-" + transfers++)
                        .setTermIndex(
                                TermIndexProto.newBuilder()
                                        .setTerm(sent.getTerm())
                                        .setIndex(sent.getIndex()))
                        .setDone(true);
        Path root = raft.getStorageDir().getRoot().toPath();
        Path place = root.relativize(raft.getStorageDir().getStateMachineDir().toPath());
        for (FileInfo file : sent.getFiles()) {
            int names = file.getPath().getNameCount();
            Path name = place.resolve(file.getPath().subpath(names - 2, names));
            try (FileChunkReader reader = FileChunkReader.newInstance(file, name)) {
                FileChunkProto whole = reader.readFileChunk(CHUNK_BYTES_MAX);
                chunk.addFileChunks(whole);
            }
        }
        return InstallSnapshotRequestProto.newBuilder().setSnapshotChunk(chunk).build();
    }

    @Override
    public boolean isOrigin(long proposer) {
        return origin == 0 || origin == proposer;
    }

    @Override
    public void committed(LogPosition position, CommandBatch batch) {}

    @Override
    public void applied(LogPosition position, CommandBatch batch, List<List<Outcome>> found) {
        if (origin == 0) {
            outcomes.put(position.index(), found);
            return;
        }
        List<List<Outcome>> expected = outcomes.get(position.index());
        for (int i = 0; i < found.size(); i++) {
            // Nobody is told of what another process has applied in part.
            if (!found.get(i).isEmpty()) {
                assertThat(withoutPace(found.get(i)))
                        .as("replica %d, entry %d: %s", origin, position.index(), batch)
                        .isEqualTo(withoutPace(expected.get(i)));
            }
        }
    }

    /// Whether keys are still to be deleted depends on the version of Lattice that began with it.
    private static List<Outcome> withoutPace(List<Outcome> outcomes) {
        return outcomes.stream()
                .map(outcome ->
                        outcome instanceof Outcome.Applied(LeaseTicked ticked, long revision)
                                ? new Outcome.Applied(
                                        ticked.toBuilder().clearSweeping().build(), revision)
                                : outcome)
                .toList();
    }

    @Override
    public void advanced(LogPosition position) {}

    @Override
    public void snapshotInstalled(LogPosition position) {}

    @Override
    public void leaderChanged(@Nullable String leaderNodeId) {}

    @Override
    public void logSyncing(long last) {}

    @Override
    public void failed(String what, Throwable cause) {
        throw new AssertionError("replica " + origin + ": " + what, cause);
    }

    @Override
    public void close() throws IOException {
        stop();
        raft.close();
    }
}
