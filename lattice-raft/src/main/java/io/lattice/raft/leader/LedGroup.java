package io.lattice.raft.leader;

import io.lattice.proto.peer.LoadRequest;
import io.lattice.proto.peer.PeerRequest;
import io.lattice.raft.peer.PeerSender;
import io.lattice.raft.peer.RaftId;
import java.util.Collection;
import java.util.List;
import java.util.OptionalInt;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Supplier;

/// Adapts a Raft group that this node leads for [LeaderSpread], which balances leadership across
/// the nodes. It lists the voters that could take over, queries how many groups they lead, and
/// transfers leadership. Thread-safe.
public final class LedGroup implements LeaderSpread.Led {
    private final Leadership leadership;
    private final PeerSender members;
    private final Supplier<List<String>> wanted;

    /// Creates the adapter for one group.
    ///
    /// @param members sends requests to the group's members, addressed by Raft identity
    /// @param wanted supplies the node ids of the desired voters. Only these are candidates,
    ///     because a voter that is about to be removed would transfer leadership back
    public LedGroup(Leadership leadership, PeerSender members, Supplier<List<String>> wanted) {
        this.leadership = leadership;
        this.members = members;
        this.wanted = wanted;
    }

    @Override
    public Collection<String> candidates() {
        Set<String> others = leadership.othersThatKeepUp();
        List<String> staying = wanted.get();
        others.removeIf(raftId -> !staying.contains(RaftId.parse(raftId).node()));
        return others;
    }

    @Override
    public void askLoad(String raftId, Consumer<OptionalInt> callback) {
        members.send(
                raftId,
                PeerRequest.newBuilder().setLoad(LoadRequest.getDefaultInstance()),
                reply ->
                        callback.accept(
                                reply != null && reply.getLoad().getWilling()
                                        ? OptionalInt.of(reply.getLoad().getLeaderships())
                                        : OptionalInt.empty()));
    }

    @Override
    public CompletableFuture<Boolean> moveTo(String raftId) {
        return leadership.moveTo(raftId);
    }
}
