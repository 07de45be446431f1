package io.lattice.raft.ratis;

import com.google.protobuf.ByteString;
import io.lattice.raft.internals.RatisInternals;
import io.lattice.raft.log.RaftFolders;
import io.lattice.raft.peer.PeerPort;
import io.lattice.raft.peer.PeerRoutes;
import io.lattice.raft.peer.PeerSender;
import io.lattice.raft.peer.PeerServer;
import io.lattice.raft.peer.PeerTls;
import io.lattice.raft.peer.StoredVotes;
import io.lattice.raft.peer.StrayCalls;
import io.lattice.statemachine.apply.LogPosition;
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
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.apache.ratis.server.impl.SnapshotInstallation;
import org.apache.ratis.server.storage.RaftStorage;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// The Ratis server of this process, with its port and Lattice's customizations of its transport.
/// It starts without any Raft group. It is started once and stopped once, and is thread-safe in
/// between.
public final class RatisServer {
    private static final Logger LOG = LoggerFactory.getLogger(RatisServer.class);

    private static final long CLOSE_LOOK_MS = 5;

    /// How long a group may go on closing once the server is closed.
    private static final long GROUPS_PATIENCE_MS = 10_000;

    /// How long connections may take to close once the groups are closed.
    private static final long CONNECTIONS_PATIENCE_MS = 1_000;

    /// The name of a folder without groups, which Ratis scans at startup.
    private static final String NOWHERE = "none";

    private final RaftServer server;
    private final PeerChannels channels;
    private final DeadConnections dead;
    private final PeerAvailability availability;

    /// Gives the Ratis server access to this process's members of Raft groups. Called on any
    /// thread.
    public interface Groups {
        /// Returns whether other nodes may request votes from this process's member of a group.
        boolean isOpen(UUID group);

        /// Returns the state machine of a group that is open or being opened.
        LatticeStateMachine stateMachine(RaftGroupId group);

        /// Returns the log appenders of a group that is open or being opened.
        LogAppenders appenders(RaftGroupId group);

        /// Returns the log appenders of all groups in this process.
        List<LogAppenders> allAppenders();

        /// Returns whether this node may help to elect a candidate, which may be itself.
        ///
        /// @param term the term of the last entry in the candidate's log
        /// @param index the index of that entry
        boolean maySupport(RaftGroupId group, long term, long index);

        /// Returns whether this node may ask for votes in a group.
        boolean mayStand(RaftGroupId group);

        /// Reports that this node, as a follower, has written more of a group's log to disk. Does
        /// not block.
        ///
        /// @param acknowledged the leader's term, and the last index that this node acknowledges to it
        void stored(RaftGroupId group, LogPosition acknowledged);

        /// Reports that the leader contradicts this node's log ([DivergenceCheck]). Does not block.
        void diverged(RaftGroupId group, String evidence);

        /// Returns the handler of peer requests for a group, given the 16 bytes of its id. There is
        /// a handler even for a group that this process does not have.
        PeerServer.Handler services(ByteString group);

        /// Returns the sender that reaches the groups' members by Raft identity, over Lattice's own
        /// peer channel.
        PeerSender members();

        /// Returns the registry of the further services on the Raft port.
        PeerRoutes furtherServices();

        /// Returns the record of the requests that are addressed to another Raft identity.
        StrayCalls strayCalls();
    }

    /// Builds the server without starting it.
    ///
    /// @param raftId this node's Raft identity
    /// @param walDirectory the directory of the Raft logs
    /// @param tls the port's TLS settings, or null for plain text
    /// @param forgottenAfter the timeout after which an append counts as dropped
    ///     ([SerializedAppends])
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
        SnapshotInstallation.resolve();
        this.channels = new PeerChannels(tls);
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
                        channels,
                        votes,
                        new ElectionGuard(groups::maySupport),
                        groups::mayStand,
                        groups::stateMachine,
                        forgottenAfter,
                        groups::stored,
                        groups::diverged)
                .register(parameters);
        GrpcConfigKeys.Server.setServicesCustomizer(
                parameters,
                new PeerPort(
                        raftId,
                        settings.moreBinds(),
                        tls,
                        groups::isOpen,
                        votes,
                        groups.strayCalls(),
                        groups::services,
                        groups.furtherServices()));
        RaftProperties properties = RatisProperties.of(settings, walDirectory);
        // Ratis would immediately open every group on disk, without the founding members, which a
        // log may lack. Lattice opens the groups one by one, so Ratis gets the real directory only
        // after its scan.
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
            tls.schemes().onChange(channels::reconnect);
        }
    }

    /// Starts the server, and unwraps the exceptions that Ratis wraps during startup.
    public void start() throws IOException {
        try {
            server.start();
        } catch (CompletionException e) {
            throw e.getCause() instanceof IOException cause ? cause : new IOException(e.getCause());
        }
    }

    /// Checks for dead connections and lost peers. Called by the Raft ticker.
    public void tick(long nowNanos) {
        dead.poll(nowNanos, channels);
        availability.tick(nowNanos);
    }

    /// Returns an object for in-process calls to this server for one group.
    public RatisCalls calls(RaftGroupId group) {
        return new RatisCalls(server, group);
    }

    /// Closes Ratis. Once the groups are closed and on disk, this method waits only briefly for the
    /// rest of the shutdown. That takes 3 s if a connection has an open stream, such as one to an
    /// unresponsive follower.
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
                        LOG.warn(
                                "the Raft server did not shut down cleanly. No action is needed unless the node fails to start again.",
                                e);
                        closed.completeExceptionally(e);
                    }
                });
        try {
            awaitGroups(groupsClosed, closed);
            closed.get(CONNECTIONS_PATIENCE_MS, TimeUnit.MILLISECONDS);
        } catch (TimeoutException e) {
            LOG.debug("the groups are closed, connections are still being closed", e);
        } catch (ExecutionException e) {
            throw new IOException("the Raft server did not shut down cleanly", e.getCause());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException("interrupted while the Raft server was shutting down");
        }
    }

    /// Waits until all groups are closed. The server does not wait for a group that was already
    /// closing by itself, for example after a log failure, and such a group may still write.
    private static void awaitGroups(BooleanSupplier groupsClosed, CompletableFuture<Void> server)
            throws InterruptedException {
        long patienceMs = GROUPS_PATIENCE_MS;
        while (!groupsClosed.getAsBoolean()) {
            if (patienceMs <= 0) {
                LOG.warn(
                        "a Raft group has not finished shutting down, and may still write to disk. Wait until the process has exited before you touch its directories. If it repeats, check this node's disk.");
                return;
            }
            TimeUnit.MILLISECONDS.sleep(CLOSE_LOOK_MS);
            if (server.isDone()) {
                patienceMs -= CLOSE_LOOK_MS;
            }
        }
    }
}
