package io.lattice.raft.ratis;

import static org.assertj.core.api.Assertions.assertThat;

import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.TermIndexProto;
import org.junit.jupiter.api.Test;

class VerifiedCommitTest {
    private static AppendEntriesRequestProto.Builder request(long commit, long... indexes) {
        AppendEntriesRequestProto.Builder request =
                AppendEntriesRequestProto.newBuilder().setLeaderCommit(commit);
        for (long index : indexes) {
            request.addEntries(LogEntryProto.newBuilder().setIndex(index));
        }
        return request;
    }

    private static long commit(AppendEntriesRequestProto.Builder request) {
        return VerifiedCommit.of(request.build()).getLeaderCommit();
    }

    @Test
    void aHeartbeatWithoutAnEntryBeforeItProvesNothing() {
        assertThat(commit(request(0))).isEqualTo(-1);
        assertThat(commit(request(-1))).isEqualTo(-1);
    }

    @Test
    void theFirstEntriesProveThemselves() {
        assertThat(commit(request(2, 0, 1))).isEqualTo(1);
        assertThat(commit(request(0, 0, 1))).isZero();
    }

    @Test
    void theEntryBeforeProvesWhatRatisSays() {
        TermIndexProto before = TermIndexProto.newBuilder().setTerm(1).setIndex(7).build();

        assertThat(commit(request(7).setPreviousLog(before))).isEqualTo(7);
        assertThat(commit(request(8, 8).setPreviousLog(before))).isEqualTo(8);
    }

    @Test
    void entriesBehindASnapshotProveAllBeforeThem() {
        assertThat(commit(request(2, 50, 51))).isEqualTo(2);
    }
}
