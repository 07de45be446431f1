package io.lattice.raft.write;

import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// A place in a group that the test decides: n1, at first the leader of n1, n2, n3 in term 5 with 10 entries committed.
public final class FakeLeadershipView implements LeadershipView {
    static final String SELF = "n1";

    private volatile long term = 5;
    private volatile boolean readyLeader = true;
    private volatile @Nullable String leader = SELF;
    private volatile long committed = 10;
    private volatile Voters voters = new Voters(List.of(SELF, "n2", "n3"), List.of());
    private volatile Runnable afterRole = () -> {};

    private volatile Map<String, Long> announced = Map.of();
    private volatile boolean emptied;

    public void announces(Map<String, Long> indexes) {
        announced = indexes;
    }

    /// Makes this a node that may have forgotten a term.
    public void forgets() {
        emptied = true;
    }

    @Override
    public boolean mayConfirm() {
        return !emptied;
    }

    @Override
    public Map<String, Long> announced(long ofTerm) {
        return announced;
    }

    void leads(long newTerm) {
        term = newTerm;
        leader = SELF;
        readyLeader = true;
    }

    public void follows(@Nullable String newLeader, long newTerm) {
        term = newTerm;
        leader = newLeader;
        readyLeader = false;
    }

    /// Another term, of which this node has not drawn the consequences yet.
    public void hearsOfTerm(long newTerm) {
        term = newTerm;
    }

    public void commits(long index) {
        committed = index;
    }

    public void configures(List<String> current, List<String> previous) {
        voters = new Voters(current, previous);
    }

    /// Something that happens right after somebody has asked for the role.
    public void afterRole(Runnable event) {
        afterRole = event;
    }

    @Override
    public String raftId() {
        return SELF;
    }

    @Override
    public long term() {
        return term;
    }

    @Override
    public boolean isReadyLeader() {
        boolean answer = readyLeader;
        afterRole.run();
        return answer;
    }

    @Override
    public @Nullable String leader() {
        return leader;
    }

    @Override
    public long committedIndex() {
        return committed;
    }

    @Override
    public Voters voters() {
        return voters;
    }
}
