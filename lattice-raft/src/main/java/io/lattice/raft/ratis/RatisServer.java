package io.lattice.raft.ratis;

import com.google.protobuf.ByteString;
import io.lattice.raft.internals.RatisInternals;
import io.lattice.raft.log.RaftFolders;
import io.lattice.raft.peer.PeerPort;
import io.lattice.raft.peer.PeerSender;
import io.lattice.raft.peer.PeerServer;
import io.lattice.raft.peer.PeerTls;
import io.lattice.raft.peer.StoredVotes;
import io.lattice.statemachine.raft.LatticeStateMachine;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import org.apache.ratis.conf.Parameters;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.grpc.GrpcConfigKeys;
import org.apache.ratis.grpc.server.PeerDialing;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.apache.ratis.server.RaftServerRpc;
import org.apache.ratis.server.storage.RaftStorage;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Ratis in this process, with its port and all that we put in its way. It begins without any group. Started and stopped once;
/// thread-safe in between.
public final class RatisServer {
    private static final Logger LOG = LoggerFactory.getLogger(RatisServer.class);

    private static final long CLOSE_LOOK_MS = 5;

    /// How long a group may go on closing once the server is closed.
    private static final long GROUPS_PATIENCE_MS = 10_000;

    /// How long connections may take to close once the groups are closed.
    private static final long CONNECTIONS_PATIENCE_MS = 1_000;

    /// Where Ratis finds no groups while it starts.
    private static final String NOWHERE = "none";

    private final RaftServer server;
    private final DeadConnections dead;
    private final PeerAvailability availability;

    /// This process' members of groups. Called on any thread.
    public interface Groups {
        /// Whether other nodes may ask a group's member for votes.
        boolean isOpen(UUID group);

        /// Of a group that this process has, or is about to have.
        LatticeStateMachine stateMachine(RaftGroupId group);

        /// Of a group that this process has, or is about to have.
        LogAppenders appenders(RaftGroupId group);

        /// Of all groups that this process has.
        List<LogAppenders> allAppenders();

        /// Whether this node may help to elect a candidate, which may be itself.
        ///
        /// @param term of the last entry in the candidate's log
        /// @param index of that entry
        boolean maySupport(RaftGroupId group, long term, long index);

        /// A group's log has grown on disk, as a follower's. Doesn't block.
        void stored(RaftGroupId group);

        /// Who answers for a group, by its 16 bytes; also for one that this process doesn't have.
        PeerServer.Handler services(ByteString group);

        /// Reaches the groups' members by their identities, on our own channel.
        PeerSender members();
    }

    /// @param raftId this node's identity
    /// @param walDirectory where the Raft logs are
    /// @param tls of the port; null for plain text
    /// @param forgottenAfter how long an append may take ([SerializedAppends])
    /// @param fatal ends the process
    public RatisServer(
            String raftId,
            Path walDirectory,
            RatisSettings settings,
            @Nullable PeerTls tls,
            Duration forgottenAfter,
            Groups groups,
            BiConsumer<String, Throwable> fatal)
            throws IOException {
        RatisInternals.resolve();
        RatisTraffic.install();
        this.availability =
                new PeerAvailability(groups::allAppenders, settings.electionTimeoutMax());
        this.dead =
                new DeadConnections(
                        groups::members, groups::allAppenders, settings.electionTimeoutMax());
        Parameters parameters = new Parameters();
        StoredVotes votes =
                new StoredVotes(group -> new RaftFolders(walDirectory, group).log(), fatal);
        new RatisTransport(
                        groups::appenders,
                        votes,
                        new ElectionGuard(groups::maySupport),
                        group -> groups.stateMachine(group).isInstalling(),
                        forgottenAfter,
                        groups::stored)
                .register(parameters);
        GrpcConfigKeys.Server.setServicesCustomizer(
                parameters,
                new PeerPort(
                        raftId,
                        settings.moreBinds(),
                        tls,
                        groups::isOpen,
                        votes,
                        groups::services));
        RaftProperties properties = RatisProperties.of(settings, walDirectory);
        // Ratis would open each group on disk at once, without its founders, which a log may lack.
        // They are opened one by one, so it is shown the folder only when it has looked.
        var directories = RaftServerConfigKeys.storageDir(properties);
        RaftServerConfigKeys.setStorageDir(
                properties, List.of(walDirectory.resolve(NOWHERE).toFile()));
        this.server =
                RaftServer.newBuilder()
                        .setServerId(RaftPeerId.valueOf(raftId))
                        .setOption(RaftStorage.StartupOption.RECOVER)
                        .setStateMachineRegistry(groups::stateMachine)
                        .setProperties(properties)
                        .setParameters(parameters)
                        .build();
        RaftServerConfigKeys.setStorageDir(server.getProperties(), directories);
        if (tls != null) {
            dialWith(tls);
        }
    }

    private void dialWith(PeerTls tls) {
        RaftServerRpc rpc = server.getServerRpc();
        PeerDialing.install(DurableVoteRpc.behind(rpc), server.getProperties(), tls::towards);
        tls.schemes().onChange(DurableVoteRpc.of(rpc).channels()::reconnect);
    }

    /// Ratis wraps what goes wrong while it starts.
    public void start() throws IOException {
        try {
            server.start();
        } catch (CompletionException e) {
            throw e.getCause() instanceof IOException cause ? cause : new IOException(e.getCause());
        }
    }

    /// Checks for dead connections and lost peers. Called by the Raft ticker.
    public void tick(long nowNanos) {
        dead.poll(nowNanos, DurableVoteRpc.of(server.getServerRpc()).channels());
        availability.tick(nowNanos);
    }

    /// What can be asked of it for a group.
    public RatisCalls calls(RaftGroupId group) {
        return new RatisCalls(server, group);
    }

    /// Closes Ratis, and leaves behind what it waits for after its groups are closed and on disk: 3 s for each connection on which
    /// a stream is still open, as it is to a follower that doesn't respond.
    ///
    /// @param groupsClosed whether all groups are closed
    public void close(BooleanSupplier groupsClosed) throws IOException {
        CompletableFuture<Void> closed = new CompletableFuture<>();
        Thread.ofPlatform()
                .name("lattice-raft-close")
                .daemon()
                .start(() -> {
                    try {
                        server.close();
                        closed.complete(null);
                    } catch (IOException | RuntimeException | Error e) {
                        // Perhaps nobody waits any more.
                        LOG.warn("consensus was not closed cleanly", e);
                        closed.completeExceptionally(e);
                    }
                });
        try {
            awaitGroups(groupsClosed, closed);
            closed.get(CONNECTIONS_PATIENCE_MS, TimeUnit.MILLISECONDS);
        } catch (TimeoutException e) {
            LOG.debug("the groups are closed, connections are still being closed", e);
        } catch (ExecutionException e) {
            throw new IOException("consensus was not closed cleanly", e.getCause());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException("interrupted while consensus was being closed");
        }
    }

    /// The server doesn't wait for a group that was already closing by itself, as one does whose log fails: it still writes.
    private static void awaitGroups(BooleanSupplier groupsClosed, CompletableFuture<Void> server)
            throws InterruptedException {
        long patienceMs = GROUPS_PATIENCE_MS;
        while (!groupsClosed.getAsBoolean()) {
            if (patienceMs <= 0) {
                LOG.warn("a group is still being closed, and may still write");
                return;
            }
            TimeUnit.MILLISECONDS.sleep(CLOSE_LOOK_MS);
            if (server.isDone()) {
                patienceMs -= CLOSE_LOOK_MS;
            }
        }
    }
}
