package io.lattice.raft.leader;

import io.lattice.raft.log.TermFile;
import io.lattice.raft.peer.PeerSender;
import io.lattice.raft.ratis.LogAppenders;
import io.lattice.raft.ratis.RaftView;
import io.lattice.raft.write.Proposer;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Predicate;

/// Connects the [Watchdog] to this node's member of one Raft group. It collects the member's health
/// readings and carries out the watchdog's actions. Used by the Raft ticker thread.
///
/// @param workedMs supplies the CPU time that the apply thread has used, in milliseconds
/// @param awaitsRepair reports whether entries are not applied because the store is damaged
/// @param stalledDisks tests whether another voter reports that its disk has stalled
/// @param fatal ends the process
public record LocalNode(
        RaftView view,
        TermFile termFile,
        LogAppenders appenders,
        LongSupplier workedMs,
        BooleanSupplier awaitsRepair,
        Proposer proposer,
        PeerSender peers,
        Leadership leadership,
        Predicate<String> stalledDisks,
        BiConsumer<String, Throwable> fatal)
        implements Watchdog.Node {

    @Override
    public Vitals vitals() {
        boolean leads = view.leads();
        // Read before the term file, so the file can only be newer.
        long term = view.term();
        // Each is read before the index that bounds it, so that index can only be greater.
        long flushed = view.flushedIndex();
        long applied = view.appliedIndex();
        long committed = view.committedIndex();
        return new Vitals(
                leads,
                term,
                isStored(term),
                new Vitals.Log(
                        view.startIndex(),
                        view.lastIndex(),
                        flushed,
                        committed,
                        awaitsRepair.getAsBoolean() ? committed : applied),
                workedMs.getAsLong(),
                proposer.refusedNanos(System.nanoTime()),
                view.voters(),
                view.listeners(),
                leads ? appenders.followers() : List.of());
    }

    private boolean isStored(long term) {
        try {
            return termFile.isStored(term);
        } catch (IOException e) {
            throw new UncheckedIOException("cannot read the Raft term and vote", e);
        }
    }

    @Override
    public boolean hasStalledDisk(String raftId) {
        return stalledDisks.test(raftId);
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
    public void askWhetherRunning(String raftId, Consumer<Boolean> answer) {
        peers.askForCondition(raftId, condition -> answer.accept(condition.responds()));
    }
}
