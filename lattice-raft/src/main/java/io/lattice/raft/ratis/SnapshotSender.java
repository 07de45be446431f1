package io.lattice.raft.ratis;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.Status;
import io.lattice.statemachine.metrics.Activity;
import io.lattice.statemachine.raft.FollowerHold;
import io.lattice.statemachine.raft.LatticeStateMachine;
import io.lattice.statemachine.raft.SnapshotWire;
import io.lattice.statemachine.raft.SnapshotWire.Listing;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.UUID;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.client.impl.ClientProtoUtils;
import org.apache.ratis.proto.RaftProtos.FileChunkProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotReplyProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto.SnapshotChunkProto;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.leader.LogAppender;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.storage.FileInfo;
import org.apache.ratis.server.storage.RaftStorageDirectory;
import org.apache.ratis.statemachine.SnapshotInfo;
import org.apache.ratis.util.AwaitForSignal;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// One attempt by the leader to send a snapshot to a follower, in the protocol that [SnapshotWire]
/// defines.
///
/// At most [#CHUNKS_IN_FLIGHT_MAX] chunks are in flight, and a chunk is read only when the previous
/// one has left this process. The transfer may take any amount of time, but fails when the follower
/// does not respond for [#STALL]. The next attempt resumes where this one stopped.
///
/// [#send] runs on its own thread, so that the appender keeps sending heartbeats.
final class SnapshotSender extends ClientCall.Listener<InstallSnapshotReplyProto> {
    private static final Logger LOG = LoggerFactory.getLogger(SnapshotSender.class);

    private static final int CHUNKS_IN_FLIGHT_MAX = 4;
    static final int BYTES_IN_FLIGHT_MAX = CHUNKS_IN_FLIGHT_MAX * SnapshotWire.CHUNK_BYTES;
    private static final Duration STALL = Duration.ofSeconds(60);

    /// A follower of an earlier version syncs the whole snapshot before its last response.
    private static final Duration LAST_RESPONSE = Duration.ofMinutes(10);

    private final LogAppender appender;
    private final long term;
    private final ClientCall<InstallSnapshotRequestProto, InstallSnapshotReplyProto> call;
    private final FollowerHold hold;
    private final boolean forRepair;
    private final String requestId = UUID.randomUUID().toString();
    private final Queue<InstallSnapshotReplyProto> responses = new ConcurrentLinkedQueue<>();
    private final AwaitForSignal event = new AwaitForSignal(requestId);
    private volatile @Nullable Status closed;

    // Used by the sending thread only.
    private TermIndex last;
    private int sent;
    private int acknowledged;
    private boolean alreadyInstalled;
    private @Nullable Listing received;

    /// Prepares an attempt.
    ///
    /// @param term the term in which the appender's node leads
    /// @param newest the last entry in the latest checkpoint (a local snapshot of the state), or
    ///     for a repair the entry that the checkpoint should reach
    /// @param forRepair whether the follower has the log, and needs a store to which to apply it
    SnapshotSender(
            LogAppender appender,
            long term,
            ClientCall<InstallSnapshotRequestProto, InstallSnapshotReplyProto> call,
            FollowerHold hold,
            TermIndex newest,
            boolean forRepair) {
        this.forRepair = forRepair;
        this.appender = appender;
        this.term = term;
        this.call = call;
        this.hold = hold;
        this.last = newest;
    }

    /// Sends a snapshot. The hold keeps its checkpoint afterwards, also after a failure.
    ///
    /// @return the entry up to which the follower has the state
    TermIndex send() throws IOException, InterruptedException {
        call.start(this, new Metadata());
        call.request(Integer.MAX_VALUE);
        boolean complete = false;
        try (Activity.Run run = Activity.SNAPSHOT_SEND.begin(appender.getFollowerId().toString())) {
            sendRequest(request(chunk()));
            await(0, STALL);
            if (!alreadyInstalled) {
                sendCheckpoint();
                await(0, LAST_RESPONSE);
            }
            complete = true;
            run.succeed();
            return last;
        } finally {
            if (complete) {
                call.halfClose();
            } else {
                call.cancel("the leader has given up the transfer", null);
            }
        }
    }

    private void sendCheckpoint() throws IOException, InterruptedException {
        Listing partial = received;
        TermIndex begun =
                partial != null
                                && !partial.lengths().isEmpty()
                                && logContinues(partial.checkpoint())
                        ? partial.checkpoint()
                        : null;
        // A follower that repairs itself may have purged its own log up to a recent entry.
        machine()
                .verifier()
                .prepareSending(
                        forRepair && begun == null
                                ? last.getIndex()
                                : Math.max(0, appender.getRaftLog().getStartIndex() - 1));
        SnapshotInfo checkpoint = hold.keepCheckpoint(begun);
        machine().verifier().requireSendable(checkpoint);
        last = checkpoint.getTermIndex();
        Map<String, Long> lengths = new HashMap<>();
        Map<String, Long> offsets = new HashMap<>();
        List<FileInfo> files = checkpoint.getFiles();
        for (FileInfo file : files) {
            String name = name(file.getPath());
            long present = partial == null ? 0 : partial.lengths().getOrDefault(name, 0L);
            lengths.put(name, file.getFileSize());
            offsets.put(name, present <= file.getFileSize() ? present : 0);
        }
        LOG.info(
                "sending {} a snapshot at entry {} of {} bytes, of which it has {} already",
                appender.getFollowerId(),
                last.getIndex(),
                sum(lengths),
                sum(offsets));
        sendRequest(request(chunk()).setUnknownFields(new Listing(last, lengths).toField()));
        for (int i = 0; i < files.size() && !alreadyInstalled; i++) {
            FileInfo file = files.get(i);
            sendFile(file, offsets.getOrDefault(name(file.getPath()), 0L), i == files.size() - 1);
        }
    }

    private LatticeStateMachine machine() {
        return (LatticeStateMachine) appender.getServer().getStateMachine();
    }

    private static String name(Path file) {
        return file.getFileName().toString();
    }

    private static long sum(Map<String, Long> bytes) {
        return bytes.values().stream().mapToLong(Long::longValue).sum();
    }

    /// Returns whether the log still has the entries that follow a checkpoint.
    private boolean logContinues(TermIndex checkpoint) {
        return appender.getRaftLog().getStartIndex() <= checkpoint.getIndex() + 1;
    }

    /// Sends at least one chunk, which may be empty, so that the follower verifies every file.
    private void sendFile(FileInfo info, long from, boolean lastFile)
            throws IOException, InterruptedException {
        Path path = info.getPath();
        String name =
                RaftStorageDirectory.STATE_MACHINE_DIR_NAME
                        + "/"
                        + path.subpath(path.getNameCount() - 2, path.getNameCount());
        try (RandomAccessFile file = new RandomAccessFile(path.toFile(), "r")) {
            MessageDigest digest = SnapshotWire.digest(file, from);
            long offset = from;
            do {
                await(CHUNKS_IN_FLIGHT_MAX - 1, STALL);
                if (!logContinues(last)) {
                    throw new IOException(
                            "the Raft log grew too large during the transfer to keep the entries that follow the snapshot");
                }
                byte[] data =
                        new byte
                                [(int)
                                        Math.min(
                                                SnapshotWire.CHUNK_BYTES,
                                                info.getFileSize() - offset)];
                file.readFully(data);
                digest.update(data);
                FileChunkProto.Builder part =
                        FileChunkProto.newBuilder()
                                .setFilename(name)
                                .setOffset(offset)
                                .setData(UnsafeByteOperations.unsafeWrap(data));
                offset += data.length;
                if (offset == info.getFileSize()) {
                    part.setDone(true).setFileDigest(ByteString.copyFrom(digest.digest()));
                }
                sendRequest(
                        request(chunk().addFileChunks(part).setDone(lastFile && part.getDone())));
            } while (offset < info.getFileSize() && !alreadyInstalled);
        }
    }

    private SnapshotChunkProto.Builder chunk() {
        return SnapshotChunkProto.newBuilder()
                .setRequestId(requestId)
                .setRequestIndex(sent)
                .setTermIndex(last.toProto());
    }

    private InstallSnapshotRequestProto.Builder request(SnapshotChunkProto.Builder chunk)
            throws IOException {
        RaftServer.Division server = appender.getServer();
        InstallSnapshotRequestProto.Builder request =
                InstallSnapshotRequestProto.newBuilder()
                        .setServerRequest(
                                ClientProtoUtils.toRaftRpcRequestProtoBuilder(
                                        server.getMemberId(), appender.getFollowerId()))
                        .setLeaderTerm(term)
                        .setSnapshotChunk(chunk);
        if (sent == 0 || chunk.getDone()) {
            request.setUnknownFields(machine().history().toField());
        }
        if (chunk.getDone()) {
            request.setLastRaftConfigurationLogEntryProto(
                    machine().configuration().forSnapshot(server.getRaftLog(), last.getIndex()));
        }
        return request;
    }

    private void sendRequest(InstallSnapshotRequestProto.Builder request) throws IOException {
        // Checked after the request is built, so that it holds nothing of a later term.
        if (!appender.isRunning()) {
            throw new IOException("this node no longer sends to the follower");
        }
        sent++;
        call.sendMessage(request.build());
        // Responses to chunks postpone heartbeats, so the watchdog would otherwise conclude that
        // nothing is sent to the follower.
        appender.getFollower().updateLastRpcSendTime(false);
    }

    /// Waits until at most so many requests are in flight and the stream is writable.
    private void await(int inFlightMax, Duration stall) throws IOException, InterruptedException {
        long progressNanos = System.nanoTime();
        while (true) {
            // Read first: every response is in the queue before the stream is closed.
            Status status = closed;
            for (var response = responses.poll(); response != null; response = responses.poll()) {
                accept(response);
                progressNanos = System.nanoTime();
            }
            if (sent == acknowledged || (sent - acknowledged <= inFlightMax && call.isReady())) {
                return;
            }
            if (status != null) {
                throw new IOException(PeerAvailability.describe(status));
            }
            long leftNanos = stall.toNanos() - (System.nanoTime() - progressNanos);
            if (leftNanos <= 0) {
                throw new IOException("no response for " + stall.toSeconds() + " s");
            }
            event.await(leftNanos, TimeUnit.NANOSECONDS);
        }
    }

    private void accept(InstallSnapshotReplyProto response) throws IOException {
        acknowledged++;
        switch (response.getResult()) {
            case SUCCESS -> {
                if (acknowledged == 1) {
                    received = Listing.of(response);
                }
            }
            case ALREADY_INSTALLED -> alreadyInstalled = true;
            case NOT_LEADER -> {
                appender.onFollowerTerm(response.getTerm());
                throw new IOException("the follower is in term " + response.getTerm());
            }
            default -> throw new IOException("the follower responds " + response.getResult());
        }
    }

    @Override
    public void onMessage(InstallSnapshotReplyProto response) {
        appender.getFollower().updateLastRpcResponseTime();
        responses.add(response);
        event.signal();
    }

    @Override
    public void onReady() {
        event.signal();
    }

    @Override
    public void onClose(Status status, Metadata trailers) {
        closed = status;
        event.signal();
    }
}
