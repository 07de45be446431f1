package io.lattice.raft.leader;

import io.lattice.proto.peer.LogEnd;
import io.lattice.proto.peer.ProbeReply;
import io.lattice.raft.log.UnsyncedMark;
import io.lattice.raft.peer.PeerSender;
import io.lattice.raft.ratis.RaftView;
import io.lattice.raft.write.Voters;
import java.io.IOException;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.apache.ratis.server.protocol.TermIndex;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Connects [RecoveringVoter], which restricts voting after a possible loss of log entries, to this
/// node's member of one Raft group. It also reports the end of this node's log to other voters that
/// ask for it. Thread-safe.
///
/// @param process a random number that identifies this process
/// @param fatal ends the process
public record VoterNode(
        RaftView view,
        PeerSender peers,
        UnsyncedMark mark,
        long process,
        BiConsumer<String, Throwable> fatal)
        implements RecoveringVoter.Node {
    private static final Logger LOG = LoggerFactory.getLogger(VoterNode.class);

    /// Creates the object that decides whether this node may vote.
    public RecoveringVoter recovery() {
        if (mark.isLacking()) {
            LOG.warn(
                    "this machine lost power, so this node may have lost writes that it had acknowledged. It will vote again once it has caught up with the other members.");
        }
        return new RecoveringVoter(this, mark.isLacking(), System.nanoTime());
    }

    @Override
    public String self() {
        return view.raftId();
    }

    @Override
    public Voters voters() {
        return view.voters();
    }

    @Override
    public long term() {
        return view.term();
    }

    @Override
    public long committedIndex() {
        return view.committedIndex();
    }

    @Override
    public @Nullable LogEnd end() {
        if (view.isStoring()) {
            return null;
        }
        // The order matters: the node leads in this term or a later one, and its log has at least
        // the entries that it had then.
        long term = view.term();
        boolean leads = view.leads();
        TermIndex last = view.lastEntry();
        LogEnd.Builder end = LogEnd.newBuilder().setProcess(process).setLeads(leads ? term : 0);
        return last == null
                ? end.build()
                : end.setTerm(last.getTerm()).setIndex(last.getIndex()).build();
    }

    @Override
    public void askEnd(String raftId, Consumer<@Nullable LogEnd> answer) {
        peers.probe(
                raftId,
                reply -> {
                    ProbeReply probe =
                            reply == null ? ProbeReply.getDefaultInstance() : reply.getProbe();
                    // Another identity at that address has another log.
                    boolean known = probe.hasEnd() && probe.getRaftId().equals(raftId);
                    answer.accept(known ? probe.getEnd() : null);
                });
    }

    @Override
    public void recovered() {
        Thread.ofVirtual()
                .name("voter-recovered")
                .start(() -> {
                    try {
                        mark.recovered();
                        LOG.info("this node has caught up with the other members, and votes again");
                    } catch (IOException e) {
                        fatal.accept(
                                "cannot update the file that marks the Raft log as not yet synced",
                                e);
                    }
                });
    }
}
