package io.lattice.raft;

import io.lattice.proto.command.ClusterMember;
import io.lattice.proto.command.Command;
import io.lattice.proto.peer.Sickness;
import io.lattice.raft.health.GroupHealth;
import io.lattice.raft.leader.Leadership;
import io.lattice.raft.leader.MemberConditions;
import io.lattice.raft.peer.DataHasher;
import io.lattice.raft.peer.LeaseRenewer;
import io.lattice.raft.peer.PeerSchemes;
import io.lattice.raft.peer.RaftId;
import io.lattice.raft.polls.PeriodicTask;
import io.lattice.raft.ratis.MemberSet;
import io.lattice.raft.ratis.RaftView;
import io.lattice.raft.read.ReadIndex;
import io.lattice.raft.write.Distances;
import io.lattice.raft.write.Overlap;
import io.lattice.raft.write.ProposalFailure;
import io.lattice.raft.write.Proposer;
import io.lattice.statemachine.apply.LogPosition;
import io.lattice.statemachine.apply.StateStore;
import io.lattice.statemachine.apply.StoreUnavailableException;
import io.lattice.statemachine.auth.AuthState;
import io.lattice.statemachine.auth.TokenListener;
import io.lattice.statemachine.keyspace.AgreedMembers;
import io.lattice.statemachine.keyspace.FeatureLevel;
import io.lattice.statemachine.keyspace.Keyspaces;
import io.lattice.statemachine.mvcc.ReadView;
import io.lattice.statemachine.raft.LatticeStateMachine;
import io.lattice.statemachine.raft.RepairStatus;
import io.lattice.statemachine.txn.ResponseHeaders;
import io.lattice.statemachine.watch.WatchHub;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.apache.ratis.server.RaftConfiguration;
import org.apache.ratis.server.protocol.TermIndex;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Gives the client-facing services access to one Raft group: its write path, its read path, its
/// state and its membership.
///
/// A handle lives as long as its [GroupMember]. The handle and all objects that it returns are
/// thread-safe.
public final class GroupHandle implements GroupReplica {
    private static final Logger LOG = LoggerFactory.getLogger(GroupHandle.class);

    private final RaftView view;
    private final Proposer proposer;
    private final ReadIndex readIndex;
    private final LatticeStateMachine stateMachine;
    private final Leadership leadership;
    private final GroupHealth health;
    private final PeerQueries peers;
    private final Distances distances;
    private final ApplyEvents events;
    private final RaftMetrics metrics;
    private final @Nullable PeerSchemes schemes;
    private volatile Agreement agreed = Agreement.NONE;
    private volatile boolean named;
    private volatile LeaseRenewer renewer =
            (_, callback) -> callback.accept(LeaseRenewer.UNDECIDED);
    private volatile DataHasher hasher = (_, callback) -> callback.accept(DataHasher.UNKNOWN);

    /// Creates the handle of one group.
    ///
    /// @param schemes decides which peers are dialled with TLS; null if this node has no peer
    ///     certificates
    GroupHandle(
            RaftView view,
            Proposer proposer,
            ReadIndex readIndex,
            LatticeStateMachine stateMachine,
            Leadership leadership,
            GroupHealth health,
            MemberConditions conditions,
            Distances distances,
            ApplyEvents events,
            @Nullable PeerSchemes schemes) {
        this.schemes = schemes;
        this.distances = distances;
        this.view = view;
        this.proposer = proposer;
        this.readIndex = readIndex;
        this.stateMachine = stateMachine;
        this.leadership = leadership;
        this.health = health;
        this.peers = new PeerQueries(conditions, this::members);
        this.events = events;
        this.metrics = new RaftMetrics(view, events);
        proposer.stampBy(() -> has(FeatureLevel.BACKUPS) ? Instant.now().getEpochSecond() : 0);
        proposer.hintIf(() -> has(FeatureLevel.FAIR_WRITES));
    }

    public Proposer proposer() {
        return proposer;
    }

    @Override
    public void propose(Command command, Proposer.Completion completion) {
        proposer.propose(command, completion);
    }

    @Override
    public void catchUp(long deadlineNanos, Runnable current, Consumer<ProposalFailure> failed) {
        readIndex.await(deadlineNanos, current, failed);
    }

    @Override
    public long term() {
        return view.term();
    }

    @Override
    public boolean isReadyLeader() {
        return view.isReadyLeader();
    }

    @Override
    public boolean knowsLeader() {
        return view.leader() != null;
    }

    /// Returns the least time that a request of this node spends in the network, or 0 if that is
    /// negligible or unknown.
    public long travelNanos() {
        long nanos = distances.travelNanos();
        return Overlap.isFar(nanos) ? nanos : 0;
    }

    public ReadIndex readIndex() {
        return readIndex;
    }

    /// Returns the sender of this member's requests to the other members.
    public PeerQueries peers() {
        return peers;
    }

    /// Makes a poll run within the given time whenever this member has applied an entry or a snapshot.
    public void pollAfterChanges(PeriodicTask poll, Duration limit) {
        events.onAdvance(() -> poll.runWithin(limit));
    }

    public GroupHealth health() {
        return health;
    }

    /// Returns the member that should serve this one's clients while it is sick, or null.
    public @Nullable Member relayTarget() {
        String raftId = health.relayTarget();
        String address = raftId == null ? null : view.addressOf(raftId);
        return raftId == null || address == null ? null : new Member(raftId, address, false);
    }

    /// Returns what each node whose store of this group is known to be damaged does about that, by
    /// the node's id.
    public Map<String, Sickness.Repair> damagedNodes() {
        Map<String, Sickness.Repair> damaged = new TreeMap<>();
        for (Member member : members()) {
            health.sickness(member.raftId())
                    .filter(found -> found.getCause() == Sickness.Cause.DAMAGED)
                    .ifPresent(found -> damaged.put(member.nodeId(), found.getRepair()));
        }
        return damaged;
    }

    /// Returns the damage of this member's store and the progress of its repair, or null if no damage is known.
    public @Nullable RepairStatus repairStatus() {
        return stateMachine.repair().status();
    }

    /// Returns when this member last repaired its store.
    public Optional<Instant> lastRepair() {
        return stateMachine.repair().lastRepair();
    }

    /// Deletes the damaged file that the latest repair has kept, if any.
    public void deleteRepairSample() throws IOException {
        stateMachine.repair().deleteSample();
    }

    /// Returns the position of the last entry in this member's log, or else in its store.
    public LogPosition lastEntry() {
        TermIndex last = view.lastEntry();
        return last == null ? store().applied() : new LogPosition(last.getTerm(), last.getIndex());
    }

    public RaftView view() {
        return view;
    }

    @Override
    public StateStore store() {
        return stateMachine.store();
    }

    /// Returns the latest users and roles that this node knows for a keyspace (one etcd key space
    /// within the group). Works even while the state store is unavailable.
    public AuthState auth(int keyspace) {
        return stateMachine.auth(keyspace);
    }

    @Override
    public Keyspaces keyspaces() {
        return stateMachine.keyspaces();
    }

    @Override
    public int featureLevel() {
        return stateMachine.featureLevel();
    }

    /// Registers a callback for the auth tokens that later log entries issue and revoke.
    public void tellOfTokens(TokenListener listener) {
        stateMachine.tellOfTokens(listener);
    }

    @Override
    public void reclaim(int keyspace) throws IOException {
        stateMachine.reclaim(keyspace);
    }

    /// Returns the hub through which watchers receive changes of the state.
    public WatchHub watches() {
        return stateMachine.watches();
    }

    /// Returns this member's Raft metrics.
    public RaftMetrics metrics() {
        return metrics;
    }

    /// Transfers leadership to another node.
    ///
    /// @param raftId the Raft identity of the intended leader, as in [#members]
    /// @return a future of whether that node has become the leader; it fails with the reason if the
    ///     transfer is impossible
    public CompletableFuture<Boolean> transferLeadership(String raftId) {
        return leadership.transfer(raftId);
    }

    /// Sets the headers that responses to commands carry. Call this method before the first command
    /// is proposed for a client.
    public void answerWith(ResponseHeaders headers) {
        stateMachine.answerWith(headers);
    }

    /// Sets the handler for lease renewals that other nodes request.
    public void renewBy(LeaseRenewer leaseRenewer) {
        renewer = leaseRenewer;
    }

    LeaseRenewer renewer() {
        return renewer;
    }

    /// Sets the handler for other members' requests for the hash of this node's data.
    public void hashBy(DataHasher dataHasher) {
        hasher = dataHasher;
    }

    DataHasher hasher() {
        return hasher;
    }

    /// Transfers leadership to the best follower if this node is the leader.
    public void giveUpLeadership() {
        var _ = leadership.leave();
    }

    /// Makes the control plane's manifest (its declaration of the cluster's layout) define the
    /// members. Any member list that the members agreed on earlier is ignored.
    void followManifest() {
        named = true;
    }

    /// The member list that the group's members have agreed on through the Raft log.
    ///
    /// @param index the index of the last log entry that the list reflects
    public record Agreement(AgreedMembers members, long index) {
        static final Agreement NONE = new Agreement(AgreedMembers.NONE, -1);
    }

    /// Returns the agreed member list as far as this node has applied it. While a snapshot is being
    /// installed, returns the list that was last read before it. The list is empty if a control
    /// plane's manifest defines the members.
    public Agreement agreement() {
        if (named) {
            return Agreement.NONE;
        }
        try (ReadView view = store().view()) {
            agreed = new Agreement(view.agreedMembers(), view.appliedIndex());
        } catch (StoreUnavailableException e) {
            LOG.debug("a snapshot is being installed", e);
        }
        return agreed;
    }

    /// Returns the URL by which this node dials a Raft address.
    public String peerUrl(String address) {
        return (schemes != null && schemes.usesTls(address) ? "https://" : "http://") + address;
    }

    /// Updates how the members are dialled, with or without TLS, from their agreed peer URLs.
    void learnPeerUrls() {
        if (schemes != null && schemes.followsUrls()) {
            AgreedMembers members = agreedMembers();
            schemes.learn(
                    members.all().stream()
                            .flatMap(member -> member.getPeerUrlsList().stream())
                            .toList(),
                    members.ofNode(Member.nodeOf(view.raftId()))
                            .<List<String>>map(ClusterMember::getPeerUrlsList)
                            .orElse(List.of()));
        }
    }

    /// Returns the members of the [#agreement].
    public AgreedMembers agreedMembers() {
        return agreement().members();
    }

    /// Returns the log index of the current configuration if it is committed and lists the Raft
    /// identity as a voter. Returns empty otherwise.
    public OptionalLong voterAt(String raftId) {
        RaftConfiguration configuration = view.configuration();
        return view.isInForce(configuration)
                        && MemberSet.of(configuration).find(raftId, false).isPresent()
                ? OptionalLong.of(configuration.getLogEntryIndex())
                : OptionalLong.empty();
    }

    /// Returns the current members, voters first. A node that is refetching the data after it lost
    /// its disk is listed once, under its former Raft identity.
    public List<Member> members() {
        MemberSet members = MemberSet.of(view.configuration());
        return Stream.of(false, true)
                .flatMap(listener ->
                        members.in(listener).stream()
                                .filter(p -> !listener || members.formerVoter(p).isEmpty())
                                .map(p ->
                                        new Member(p.getId().toString(), p.getAddress(), listener)))
                .toList();
    }

    /// Returns the number of votes, including the former ones of nodes that are refetching the data.
    public int voterCount() {
        return view.voters().all().size();
    }

    /// Returns the [#members] as operators see them. A node that is refetching the data is listed under its new identity,
    /// which cannot vote yet.
    public List<Member> latestMembers() {
        MemberSet members = MemberSet.of(view.configuration());
        return Stream.of(false, true)
                .flatMap(listener ->
                        members.in(listener).stream()
                                .filter(p -> listener || members.successor(p).isEmpty())
                                .map(p ->
                                        new Member(p.getId().toString(), p.getAddress(), listener)))
                .toList();
    }

    /// A member of the group's Raft configuration.
    ///
    /// @param raftId the member's Raft identity: its node id, a tilde, and a suffix that
    ///     distinguishes it from earlier nodes with that id
    /// @param address the address of the member's Raft port
    /// @param listener whether the member is a listener, Ratis' term for a learner: it replicates
    ///     the data but does not vote
    public record Member(String raftId, String address, boolean listener) {
        public String nodeId() {
            return nodeOf(raftId);
        }

        /// Returns whether this Raft member fills a vacant entry of the agreed member list, that
        /// is, an entry that was added but that no node has claimed yet. Returns false for a node
        /// that already is another member or that was removed, even if Raft still lists it at that
        /// address.
        public boolean takes(ClusterMember vacant, AgreedMembers members) {
            return members.ofNode(nodeId()).isEmpty()
                    && members.vacantFor(raftId, address).filter(vacant::equals).isPresent();
        }

        /// Returns the node id that a Raft identity contains.
        public static String nodeOf(String raftId) {
            return RaftId.parse(raftId).node();
        }
    }
}
