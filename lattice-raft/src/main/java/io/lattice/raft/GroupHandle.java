package io.lattice.raft;

import io.lattice.proto.command.ClusterMember;
import io.lattice.raft.leader.Leadership;
import io.lattice.raft.peer.DataHasher;
import io.lattice.raft.peer.LeaseRenewer;
import io.lattice.raft.peer.PeerSchemes;
import io.lattice.raft.peer.PeerSender;
import io.lattice.raft.peer.RaftId;
import io.lattice.raft.ratis.MemberSet;
import io.lattice.raft.ratis.RaftView;
import io.lattice.raft.read.ReadIndex;
import io.lattice.raft.write.Proposer;
import io.lattice.statemachine.apply.StateStore;
import io.lattice.statemachine.apply.StoreUnavailableException;
import io.lattice.statemachine.auth.AuthState;
import io.lattice.statemachine.auth.TokenListener;
import io.lattice.statemachine.keyspace.AgreedMembers;
import io.lattice.statemachine.mvcc.ReadView;
import io.lattice.statemachine.raft.LatticeStateMachine;
import io.lattice.statemachine.txn.ResponseHeaders;
import io.lattice.statemachine.watch.WatchHub;
import java.io.IOException;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.apache.ratis.server.RaftConfiguration;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// What serves clients uses of one Raft group: the ways to write and to read, the state, and who is in it. Its life is its
/// [GroupMember]'s. The parts that it hands out are thread-safe, and so is this.
public final class GroupHandle {
    private static final Logger LOG = LoggerFactory.getLogger(GroupHandle.class);

    private final RaftView view;
    private final Proposer proposer;
    private final ReadIndex readIndex;
    private final LatticeStateMachine stateMachine;
    private final Leadership leadership;
    private final PeerQueries peers;
    private final RaftMetrics metrics;
    private final @Nullable PeerSchemes schemes;
    private volatile Agreement agreed = Agreement.NONE;
    private volatile boolean named;
    private volatile LeaseRenewer renewer =
            (_, callback) -> callback.accept(LeaseRenewer.UNDECIDED);
    private volatile DataHasher hasher = (_, callback) -> callback.accept(DataHasher.UNKNOWN);

    /// @param peers reaches the group's members by their identities
    /// @param schemes null if this node has no certificates for its peers
    GroupHandle(
            RaftView view,
            Proposer proposer,
            ReadIndex readIndex,
            LatticeStateMachine stateMachine,
            Leadership leadership,
            PeerSender peers,
            RaftMetrics metrics,
            @Nullable PeerSchemes schemes) {
        this.schemes = schemes;
        this.view = view;
        this.proposer = proposer;
        this.readIndex = readIndex;
        this.stateMachine = stateMachine;
        this.leadership = leadership;
        this.peers = new PeerQueries(view, peers, this::members);
        this.metrics = metrics;
    }

    public Proposer proposer() {
        return proposer;
    }

    public ReadIndex readIndex() {
        return readIndex;
    }

    /// Returns the requests that this member can send to the others.
    public PeerQueries peers() {
        return peers;
    }

    public RaftView view() {
        return view;
    }

    /// The state to read from; ask for each read, since a snapshot from the leader replaces it.
    public StateStore store() {
        return stateMachine.store();
    }

    /// Whether a state that is read is still the one to read. Otherwise it is to be closed, which waits for its readers.
    public boolean isCurrent(StateStore read) {
        try {
            return store() == read;
        } catch (StoreUnavailableException e) {
            return false;
        }
    }

    /// The newest users and roles of a keyspace that are known here, also while there is no state to read from.
    public AuthState auth(int keyspace) {
        return stateMachine.auth(keyspace);
    }

    /// Has a listener hear which tokens the log gives and takes back from now on.
    public void tellOfTokens(TokenListener listener) {
        stateMachine.tellOfTokens(listener);
    }

    /// Has what a keyspace has deleted and compacted leave this node's disk. May take long.
    public void reclaim(int keyspace) throws IOException {
        stateMachine.reclaim(keyspace);
    }

    /// Where the changes of the state can be watched.
    public WatchHub watches() {
        return stateMachine.watches();
    }

    /// What is measured here.
    public RaftMetrics metrics() {
        return metrics;
    }

    /// Hands leadership to another node.
    ///
    /// @param raftId the identity of the node to lead, as in [#members]
    /// @return whether it leads now; fails with the reason why it can't
    public CompletableFuture<Boolean> transferLeadership(String raftId) {
        return leadership.transfer(raftId);
    }

    /// Has the responses to commands carry these headers; before the first one is proposed for a client.
    public void answerWith(ResponseHeaders headers) {
        stateMachine.answerWith(headers);
    }

    /// Has leases renewed that other nodes ask for.
    public void renewBy(LeaseRenewer leaseRenewer) {
        renewer = leaseRenewer;
    }

    LeaseRenewer renewer() {
        return renewer;
    }

    /// Has other members told what this node's data hashes to.
    public void hashBy(DataHasher dataHasher) {
        hasher = dataHasher;
    }

    DataHasher hasher() {
        return hasher;
    }

    /// Hands leadership to the best follower if this node leads.
    public void giveUpLeadership() {
        var _ = leadership.leave();
    }

    /// A control plane's manifest names the members, whatever they agreed on before there was one.
    void followManifest() {
        named = true;
    }

    /// Who the members are by their own agreement.
    ///
    /// @param index of the last log entry that counts in it
    public record Agreement(AgreedMembers members, long index) {
        static final Agreement NONE = new Agreement(AgreedMembers.NONE, -1);
    }

    /// Who the members are by their own agreement, as far as this node has heard. While a snapshot is taken up: before that. None if a
    /// manifest names them.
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

    /// Has the members dialled as their agreed peer URLs say.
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

    /// The members of the [#agreement].
    public AgreedMembers agreedMembers() {
        return agreement().members();
    }

    /// Returns the log index of the current configuration if that is committed and names an identity as a
    /// voter.
    public OptionalLong voterAt(String raftId) {
        RaftConfiguration configuration = view.configuration();
        return view.isInForce(configuration)
                        && MemberSet.of(configuration).find(raftId, false).isPresent()
                ? OptionalLong.of(configuration.getLogEntryIndex())
                : OptionalLong.empty();
    }

    /// Returns the current members, voters first. A node that fetches the data after it lost its disk is
    /// listed once, under its former identity.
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

    /// A member.
    ///
    /// @param raftId its identity: node id, a tilde and what tells it from former nodes of that id
    /// @param address of its Raft port
    /// @param listener whether it has the data and doesn't vote
    public record Member(String raftId, String address, boolean listener) {
        public String nodeId() {
            return nodeOf(raftId);
        }

        /// Whether it has come to be a member that nobody was yet. One that is another member, or was removed, hasn't, though Raft may
        /// still have it at that address.
        public boolean takes(ClusterMember vacant, AgreedMembers members) {
            return members.ofNode(nodeId()).isEmpty()
                    && members.vacantFor(raftId, address).filter(vacant::equals).isPresent();
        }

        /// The node id in an identity.
        public static String nodeOf(String raftId) {
            return RaftId.parse(raftId).node();
        }
    }
}
