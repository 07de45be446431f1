package io.lattice.raft.leader;

import io.lattice.proto.peer.PeerRequest;
import io.lattice.proto.peer.TermRequest;
import io.lattice.raft.log.TermFile;
import io.lattice.raft.peer.PeerSender;
import io.lattice.raft.ratis.LogAppenders;
import io.lattice.raft.ratis.RaftView;
import io.lattice.raft.write.Proposer;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;

/// This node as its watchdog sees it. Used by the Raft ticker.
///
/// @param workedMs how long the thread that applies has worked so far
/// @param fatal ends the process
public record LocalNode(
        RaftView view,
        TermFile termFile,
        LogAppenders appenders,
        LongSupplier workedMs,
        Proposer proposer,
        PeerSender peers,
        Leadership leadership,
        BiConsumer<String, Throwable> fatal)
        implements Watchdog.Node {

    @Override
    public Vitals vitals() {
        boolean leads = view.leads();
        // Asked before the file is looked at, which so may only be newer.
        long term = view.term();
        // Asked before the index that follows it, which so may only be greater.
        long flushed = view.flushedIndex();
        long applied = view.appliedIndex();
        return new Vitals(
                leads,
                term,
                statusOf(term),
                new Vitals.Log(
                        view.startIndex(),
                        view.lastIndex(),
                        flushed,
                        view.committedIndex(),
                        applied),
                workedMs.getAsLong(),
                proposer.refusedNanos(System.nanoTime()),
                view.voters(),
                view.listeners(),
                leads ? appenders.followers() : List.of());
    }

    private TermFile.Status statusOf(long term) {
        try {
            return termFile.status(term);
        } catch (IOException e) {
            throw new UncheckedIOException("term and vote can't be read", e);
        }
    }

    @Override
    public void handOver(String reason) {
        leadership.handOver(reason);
    }

    @Override
    public void fatal(String what, Throwable cause) {
        fatal.accept(what, cause);
    }

    @Override
    public void askTerm(String raftId, LongConsumer answer) {
        peers.send(
                raftId,
                PeerRequest.newBuilder().setTerm(TermRequest.newBuilder().setRaftId(raftId)),
                reply -> answer.accept(reply == null ? 0 : reply.getTerm().getTerm()));
    }
}
