package io.lattice.raft;

import com.google.protobuf.ByteString;
import io.lattice.proto.command.Command;
import io.lattice.proto.command.CommandBatch;
import io.lattice.proto.command.Proposal;
import io.lattice.proto.command.RaiseLevel;
import io.lattice.proto.etcdserverpb.HashKVResponse;
import io.lattice.proto.etcdserverpb.PutRequest;
import io.lattice.proto.etcdserverpb.RangeRequest;
import io.lattice.proto.etcdserverpb.RangeResponse;
import io.lattice.raft.member.FreePorts;
import io.lattice.raft.member.GroupSettings;
import io.lattice.raft.member.GroupSettings.PeerAddress;
import io.lattice.raft.member.TestNodeSettings;
import io.lattice.raft.ratis.RatisSettings;
import io.lattice.raft.write.Durability;
import io.lattice.raft.write.ProposalFailure;
import io.lattice.raft.write.Proposer;
import io.lattice.raft.write.TestSettings;
import io.lattice.raft.write.WriteSettings;
import io.lattice.statemachine.keyspace.FeatureLevel;
import io.lattice.statemachine.mvcc.ReadView;
import io.lattice.statemachine.query.QueryExecutor;
import io.lattice.statemachine.storage.StoreOptions;
import io.lattice.statemachine.txn.Outcome;
import java.io.Closeable;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.stream.Stream;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.Message;
import org.apache.ratis.protocol.RaftClientAsynchronousProtocol;
import org.apache.ratis.protocol.RaftClientReply;
import org.apache.ratis.protocol.RaftClientRequest;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeerId;
import org.awaitility.Awaitility;

/// A whole node in this JVM, with its directories below one folder, and blocking calls to it.
public final class TestNode implements AutoCloseable {
    private static final int KEYSPACE = 1;
    static final long CALL_SECONDS = 30;
    private static final long MIB = 1 << 20;
    private static final StoreOptions STORE =
            new StoreOptions(8 * MIB, 32 * MIB, MIB, 1 << 10, 2, 64);

    static {
        // A thread of Ratis may end by one when its log is closed, and needn't be this test's.
        Awaitility.doNotCatchUncaughtExceptionsByDefault();
    }

    private final RaftHost host;
    private final GroupMember member;
    private final GroupHandle handle;
    private final Plan settings;

    /// What would have ended the process.
    private final List<String> fatal;

    /// A node that is to be.
    public record Plan(RaftSettings raft, GroupSettings group) {
        String nodeId() {
            return raft.node().nodeId();
        }

        Path walDirectory() {
            return raft.node().walDirectory();
        }

        Path dataDirectory() {
            return raft.node().dataDirectory();
        }

        int bindPort() {
            return raft.ratis().bindPort();
        }

        List<PeerAddress> peers() {
            return group.peers();
        }

        /// The same in a group whose voters are those of the configuration, for good.
        Plan fixed() {
            return new Plan(
                    raft,
                    new GroupSettings(
                            group.name(),
                            group.id(),
                            group.peers(),
                            group.listeners(),
                            true,
                            group.durability()));
        }

        /// The same with writes that are acknowledged in another way, and wait so long.
        Plan with(Durability durability, Duration requestTimeout) {
            WriteSettings writes = raft.writes();
            return new Plan(
                    new RaftSettings(
                            raft.node(),
                            raft.ratis(),
                            new WriteSettings(
                                    requestTimeout,
                                    writes.batchCommandsMax(),
                                    writes.batchBytesMax(),
                                    writes.batchWaitMax(),
                                    writes.queueCommandsMax(),
                                    writes.queueBytesMax()),
                            raft.tls()),
                    new GroupSettings(
                            group.name(),
                            group.id(),
                            group.peers(),
                            group.listeners(),
                            group.fixed(),
                            durability));
        }

        /// The same with election timeouts that a busy machine does not reach.
        Plan withLongElectionTimeouts() {
            return withLongElectionTimeoutsAndSegmentsOf(raft.ratis().segmentSizeBytes());
        }

        Plan withLongElectionTimeoutsAndSegmentsOf(long segmentBytes) {
            RatisSettings ratis = raft.ratis();
            return new Plan(
                    new RaftSettings(
                            raft.node(),
                            new RatisSettings(
                                    ratis.alone(),
                                    ratis.bindHost(),
                                    ratis.bindPort(),
                                    ratis.moreBinds(),
                                    Duration.ofSeconds(2),
                                    Duration.ofSeconds(4),
                                    segmentBytes,
                                    ratis.logRetainedEntries(),
                                    ratis.syncPause()),
                            raft.writes(),
                            raft.tls()),
                    group);
        }

        /// Where the group's state is.
        Path store() {
            return group.storeDirectory(raft.node().dataDirectory());
        }

        /// Where Ratis keeps the group.
        Path groupLog() {
            return raft.node().walDirectory().resolve(group.id().toString());
        }
    }

    private TestNode(RaftHost host, GroupMember member, Plan settings, List<String> fatal) {
        this.host = host;
        this.member = member;
        this.handle = member.handle();
        this.settings = settings;
        this.fatal = fatal;
    }

    /// Addresses on free ports for nodes n1, n2 and so on; below the range from which connections get theirs.
    public static List<PeerAddress> addresses(int nodes) {
        return Stream.iterate(1, i -> i <= nodes, i -> i + 1)
                .map(i -> new PeerAddress("n" + i, "127.0.0.1", FreePorts.next()))
                .toList();
    }

    /// Settings with small segments, and almost no log kept behind a snapshot.
    public static Plan settings(Path root, String nodeId, List<PeerAddress> peers) {
        return new Plan(raft(root, nodeId, peers, peers.size() == 1), group(peers, List.of()));
    }

    private static RaftSettings raft(
            Path root, String nodeId, List<PeerAddress> members, boolean alone) {
        int port =
                members.stream()
                        .filter(p -> p.nodeId().equals(nodeId))
                        .findFirst()
                        .orElseThrow()
                        .port();
        return new RaftSettings(
                TestNodeSettings.of(root, nodeId),
                new RatisSettings(
                        alone,
                        "127.0.0.1",
                        port,
                        List.of(),
                        Duration.ofMillis(500),
                        Duration.ofMillis(1_000),
                        1 << 16,
                        10,
                        RatisSettings.SYNC_PAUSE),
                new WriteSettings(
                        Duration.ofSeconds(CALL_SECONDS),
                        1_000,
                        1 << 20,
                        Duration.ofMillis(8),
                        10_000,
                        1 << 24),
                null);
    }

    /// As [#settings(Path, String, List)] for a node of a group with listeners, to which others may come.
    public static Plan settings(
            Path root, String nodeId, List<PeerAddress> voters, List<PeerAddress> listeners) {
        List<PeerAddress> all = Stream.concat(voters.stream(), listeners.stream()).toList();
        return new Plan(raft(root, nodeId, all, false), group(voters, listeners));
    }

    private static GroupSettings group(List<PeerAddress> voters, List<PeerAddress> listeners) {
        return new GroupSettings(
                "test", TestSettings.GROUP, voters, listeners, false, Durability.QUORUM);
    }

    /// Starts a node and returns when it is a member.
    ///
    /// @param snapshotThreshold log entries between two checkpoints
    static TestNode start(Plan settings, long snapshotThreshold)
            throws IOException, InterruptedException {
        return start(settings, snapshotThreshold, (_, _) -> {});
    }

    /// @param halt runs on each thread that would end the process
    static TestNode start(Plan settings, long snapshotThreshold, BiConsumer<String, Throwable> halt)
            throws IOException, InterruptedException {
        List<String> fatal = new CopyOnWriteArrayList<>();
        RaftHost host =
                RaftHost.start(
                        settings.raft(),
                        _ -> STORE,
                        snapshotThreshold,
                        /* selfRepair= */ true,
                        (what, cause) -> {
                            fatal.add(what + ": " + cause);
                            halt.accept(what, cause);
                        });
        boolean open = false;
        try {
            GroupMember member = host.open(settings.group());
            open = true;
            return new TestNode(host, member, settings, fatal);
        } finally {
            if (!open) {
                // On another thread: an interrupted one would leave the port and the store to those
                // that still end.
                CompletableFuture.runAsync(
                                () -> closeUnchecked(host::close), Thread::startVirtualThread)
                        .join();
            }
        }
    }

    /// As [#start], on a thread of its own: the nodes of a group wait for each other.
    static Beginning startAsync(Plan settings, long snapshotThreshold) {
        Beginning beginning = new Beginning(settings, snapshotThreshold);
        beginning.thread.start();
        return beginning;
    }

    /// A node that is being started.
    static final class Beginning extends CompletableFuture<TestNode> {
        private final Thread thread;

        private Beginning(Plan settings, long snapshotThreshold) {
            this.thread =
                    Thread.ofPlatform()
                            .name("start-" + settings.nodeId())
                            .unstarted(() -> {
                                try {
                                    complete(TestNode.start(settings, snapshotThreshold));
                                } catch (IOException | InterruptedException | RuntimeException e) {
                                    completeExceptionally(e);
                                }
                            });
        }

        /// Stops a node that still waits to be a member. Ratis forgets an interrupt that finds it starting.
        void giveUp() throws InterruptedException {
            do {
                thread.interrupt();
            } while (!thread.join(Duration.ofMillis(100)));
        }

        /// What the others see of a process that is killed.
        void kill() throws InterruptedException, IOException {
            giveUp();
            if (!isCompletedExceptionally()) {
                join().close();
            }
        }
    }

    GroupMember member() {
        return member;
    }

    public GroupHandle handle() {
        return handle;
    }

    /// Has the group go by other members.
    void configure(List<PeerAddress> voters, List<PeerAddress> listeners) {
        host.configure(group(voters, listeners));
    }

    /// Has writes acknowledged in another way from now on.
    void configure(Durability durability) {
        host.configure(settings.with(durability, Duration.ZERO).group());
    }

    public Plan settings() {
        return settings;
    }

    List<String> fatal() {
        return fatal;
    }

    boolean leads() {
        return handle.view().isReadyLeader();
    }

    private static Command putOf(String key, String value) {
        return Command.newBuilder()
                .setKeyspace(KEYSPACE)
                .setPut(
                        PutRequest.newBuilder()
                                .setKey(ByteString.copyFromUtf8(key))
                                .setValue(ByteString.copyFromUtf8(value)))
                .build();
    }

    /// Starts a put; completes with the revision.
    CompletableFuture<Long> putAsync(String key, String value) {
        return propose(putOf(key, value));
    }

    /// Raises the group to this version's feature level, as a whole node would.
    void raiseLevel() {
        Command command =
                Command.newBuilder()
                        .setRaiseLevel(RaiseLevel.newBuilder().setLevel(FeatureLevel.own()))
                        .build();
        Awaitility.await()
                .atMost(TestNodes.LIMIT)
                .ignoreExceptions()
                .until(() -> propose(command).get(CALL_SECONDS, TimeUnit.SECONDS) >= 0);
    }

    private CompletableFuture<Long> propose(Command command) {
        CompletableFuture<Long> revision = new CompletableFuture<>();
        handle.proposer()
                .propose(
                        command,
                        new Proposer.Completion() {
                            @Override
                            public void done(Outcome outcome) {
                                switch (outcome) {
                                    case Outcome.Applied applied ->
                                            revision.complete(applied.revision());
                                    case Outcome.Unanswered unanswered ->
                                            revision.completeExceptionally(
                                                    new IllegalStateException(
                                                            unanswered.toString()));
                                    case Outcome.Refused refused ->
                                            revision.completeExceptionally(
                                                    new IllegalStateException(refused.toString()));
                                }
                            }

                            @Override
                            public void failed(ProposalFailure failure) {
                                revision.completeExceptionally(
                                        new IllegalStateException(failure.toString()));
                            }
                        });
        return revision;
    }

    /// Puts and waits; the revision. In a group of several nodes it puts again as long as the write's fate is unknown: the leader
    /// changes at any time on a busy machine, and a node that has just joined may still take up a snapshot.
    long put(String key, String value) throws Exception {
        while (true) {
            try {
                return putAsync(key, value).get(CALL_SECONDS, TimeUnit.SECONDS);
            } catch (ExecutionException e) {
                if (settings.raft().ratis().alone() || !isFateUnknown(e)) {
                    throw e;
                }
            }
        }
    }

    void monitorHealth(boolean avoidsLeadership) {
        host.monitorHealth(avoidsLeadership);
    }

    /// Whether a put failed so that it may still be applied.
    static boolean isFateUnknown(ExecutionException failure) {
        return failure.getCause() instanceof IllegalStateException cause
                && ProposalFailure.LEADER_LOST.toString().equals(cause.getMessage());
    }

    /// Writes `entries` log entries, one after the other, over a handful of keys.
    void fill(int entries) throws Exception {
        for (int i = 0; i < entries; i++) {
            put(fillKey(i), fillValue(i));
        }
    }

    /// Writes until the logs of some members no longer begin with their first entry. Only one key remains of that.
    void purgeLogs(Collection<TestNode> members) throws Exception {
        while (members.stream().anyMatch(member -> member.handle.view().startIndex() <= 0)) {
            put("filler", fillValue(0));
        }
    }

    private static String fillKey(int i) {
        return "fill" + i % 50;
    }

    private static String fillValue(int i) {
        return "v".repeat(200) + i;
    }

    /// Has Ratis write log entries as [#fill] does, but all at once, for logs that have to be long: a [Proposer] has one under
    /// way at a time. Only a leader writes them.
    void fillFast(int entries) throws Exception {
        var division = (RaftClientAsynchronousProtocol) handle.view().division();
        ClientId client = ClientId.randomId();
        List<CompletableFuture<RaftClientReply>> replies = new ArrayList<>();
        for (int i = 0; i < entries; i++) {
            Proposal proposal =
                    Proposal.newBuilder()
                            .setSequence(i)
                            .addCommands(putOf(fillKey(i), fillValue(i)))
                            .build();
            CommandBatch batch = CommandBatch.newBuilder().addProposals(proposal).build();
            replies.add(
                    division.submitClientRequestAsync(
                            RaftClientRequest.newBuilder()
                                    .setClientId(client)
                                    .setServerId(RaftPeerId.valueOf(handle.view().raftId()))
                                    .setGroupId(RaftGroupId.valueOf(settings.group().id()))
                                    .setCallId(i)
                                    .setMessage(Message.valueOf(batch.toByteString()))
                                    .setType(RaftClientRequest.writeRequestType())
                                    .build()));
        }
        for (CompletableFuture<RaftClientReply> reply : replies) {
            reply.get(CALL_SECONDS, TimeUnit.SECONDS);
        }
    }

    /// Has Ratis lose all permits of this leadership for entries under way.
    void exhaustPermits() throws ReflectiveOperationException {
        NodeFaults.exhaustPermits(this);
    }

    /// Starts a linearizable read; completes with the value, empty if there's no such key.
    CompletableFuture<String> getAsync(String key) {
        CompletableFuture<Boolean> ready = new CompletableFuture<>();
        handle.readIndex()
                .await(
                        System.nanoTime() + TimeUnit.SECONDS.toNanos(CALL_SECONDS),
                        () -> ready.complete(true),
                        failure ->
                                ready.completeExceptionally(
                                        new IllegalStateException(failure.toString())));
        return ready.thenApply(_ -> getLocally(key));
    }

    /// Reads linearizably and waits; empty if there's no such key.
    String get(String key) throws Exception {
        return getAsync(key).get(CALL_SECONDS, TimeUnit.SECONDS);
    }

    /// Reads what is applied here.
    String getLocally(String key) {
        try (ReadView view = handle.store().view()) {
            RangeResponse response =
                    new QueryExecutor(view)
                            .range(
                                    KEYSPACE,
                                    RangeRequest.newBuilder()
                                            .setKey(ByteString.copyFromUtf8(key))
                                            .build());
            return response.getKvsCount() == 0 ? "" : response.getKvs(0).getValue().toStringUtf8();
        }
    }

    long revision() {
        try (ReadView view = handle.store().view()) {
            return view.revision(KEYSPACE);
        }
    }

    /// Hash over everything up to the newest revision here, with that revision.
    String hash() {
        try (ReadView view = handle.store().view()) {
            HashKVResponse response = new QueryExecutor(view).hashKv(KEYSPACE, 0);
            return view.revision(KEYSPACE) + "/" + response.getHash();
        }
    }

    /// Index of the last entry in the newest complete checkpoint on disk, or -1.
    long checkpointIndex() throws IOException {
        Path snapshots = settings.store().resolve("snapshots");
        try (Stream<Path> entries = Files.list(snapshots)) {
            return entries.map(entry -> entry.getFileName().toString())
                    .filter(name -> name.startsWith("checkpoint-"))
                    .mapToLong(name -> Long.parseLong(name.substring(name.lastIndexOf('-') + 1)))
                    .max()
                    .orElse(-1);
        }
    }

    /// Copies both directories as they are now, which is what a kill of the process at this instant would leave.
    Plan copyAsKilled(Path root) throws IOException {
        return NodeFaults.copyAsKilled(settings, root);
    }

    @Override
    public void close() throws IOException {
        host.close();
    }

    /// Closes nodes at once: each waits up to a second for a thread of Ratis.
    static void closeAll(Collection<TestNode> nodes) {
        CompletableFuture<?>[] closing =
                nodes.stream()
                        .map(handle ->
                                CompletableFuture.runAsync(
                                        () -> closeUnchecked(handle::close),
                                        Thread::startVirtualThread))
                        .toArray(CompletableFuture<?>[]::new);
        CompletableFuture.allOf(closing).join();
    }

    private static void closeUnchecked(Closeable handle) {
        try {
            handle.close();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
