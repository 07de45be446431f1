package io.lattice.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.lattice.proto.peer.Announcement;
import io.lattice.raft.ratis.RatisCalls;
import io.lattice.statemachine.apply.LogPosition;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto.AppendResult;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/// A real follower gets requests that begin at the same entry, as from a leader that sends again after a time-out, or
/// from two leaders. Whatever it confirms must be in its log.
@Timeout(180)
@Tag("faults")
class OverlappingAppendsTest extends LoneFollower {
    private static final int ROUNDS = 10;
    private static final int FIRST = 12;
    private static final int SECOND = 24;

    /// Why the turns are needed. If this fails, a newer Ratis may do without them.
    @Test
    void ratisByItselfConfirmsWhatIsNotSynced() throws Exception {
        boolean seen = false;
        for (int round = 0; round < ROUNDS && !seen; round++) {
            long term = nextTerm();
            TermIndex last = log().getLastEntryTermIndex();
            RaftServer server = division.getRaftServer();

            var first = server.appendEntriesAsync(append(leader, term, last, SECOND));
            var second = server.appendEntriesAsync(append(leader, term, last, SECOND));

            assertThat(holds(second.get(60, TimeUnit.SECONDS), term)).isTrue();
            seen = log().getFlushIndex() < last.getIndex() + SECOND;
            assertThat(holds(first.get(60, TimeUnit.SECONDS), term)).isTrue();
        }
        assertThat(seen).isTrue();
    }

    @Test
    void aRepetitionWithAnotherEndIsConfirmedOnlyWhenItIsStored() throws Exception {
        try (Sender sender = new Sender()) {
            for (int round = 0; round < ROUNDS; round++) {
                long term = nextTerm();
                TermIndex last = log().getLastEntryTermIndex();

                var first = sender.send(append(leader, term, last, FIRST));
                var second = sender.send(append(leader, term, last, SECOND));

                assertStored(second, term);
                assertStored(first, term);
                assertThat(log().getNextIndex()).isEqualTo(last.getIndex() + SECOND + 1);
            }
        }
        assertThat(follower.fatal()).isEmpty();
    }

    @Test
    void whatANewLeaderWasConfirmedStays() throws Exception {
        try (Sender former = new Sender();
                Sender newer = new Sender()) {
            for (int round = 0; round < ROUNDS; round++) {
                long term = nextTerm();
                TermIndex last = log().getLastEntryTermIndex();

                var old = former.send(append(leader, term, last, SECOND));
                if (round % 2 == 0) {
                    // Else the newer one is usually looked at first.
                    await().atMost(LIMIT).until(() -> log().getNextIndex() > last.getIndex() + 1);
                }
                var next = newer.send(append(otherLeader, term + 1, last, FIRST));

                AppendEntriesReplyProto reply = next.get(60, TimeUnit.SECONDS);
                assertThat(holds(reply, term + 1)).isTrue();
                // Confirmed, or refused since it came later.
                assertThat(old.get(60, TimeUnit.SECONDS).getResult())
                        .isIn(AppendResult.SUCCESS, AppendResult.NOT_LEADER);
                assertThat(log().getLastEntryTermIndex())
                        .isEqualTo(TermIndex.valueOf(term + 1, reply.getMatchIndex()));
            }
        }
        assertThat(follower.fatal()).isEmpty();
    }

    /// Figure 8 of the Raft paper: the leader of the term between could still overwrite the entry.
    @Test
    void aLateAnnouncementDoesNotCommitAnEntryThatALaterLeaderHasBrought() throws Exception {
        long term = nextTerm();
        try (Sender sender = new Sender()) {
            AppendEntriesRequestProto brought =
                    withoutCommands(term).toBuilder().setLeaderTerm(term + 2).build();
            assertStored(sender.send(brought), term);
            long index = log().getLastEntryTermIndex().getIndex();

            announce(term, index);
            assertThat(log().getLastCommittedIndex()).isLessThan(index);

            // It is repeated because the follower stands for election if it hears nothing.
            await().atMost(LIMIT)
                    .until(() -> {
                        long next = log().getNextIndex();
                        announce(term + 2, next);
                        assertThat(log().getLastCommittedIndex()).isLessThan(next);
                        assertStored(sender.send(withoutCommands(term + 2)), term + 2);
                        return log().getLastCommittedIndex() == next;
                    });
        }
        assertThat(follower.fatal()).isEmpty();
    }

    private AppendEntriesRequestProto withoutCommands(long term) {
        AppendEntriesRequestProto.Builder request =
                append(leader, term, log().getLastEntryTermIndex(), 1).toBuilder();
        request.getEntriesBuilder(0).getStateMachineLogEntryBuilder().clearLogData();
        return request.build();
    }

    private void announce(long term, long index) {
        follower.member()
                .services()
                .announced(Announcement.newBuilder().setTerm(term).setIndex(index).build());
    }

    @Test
    void onlyAnEntryThatIsInTheLogIsTakenForCommitted() throws Exception {
        long term = nextTerm();
        RatisCalls told =
                new RatisCalls(division.getRaftServer(), division.getMemberId().getGroupId());
        try (Sender sender = new Sender()) {
            assertStored(sender.send(withoutCommands(term)), term);
            TermIndex last = log().getLastEntryTermIndex();

            told.committed(new LogPosition(term - 1, last.getIndex()));
            told.committed(new LogPosition(term, last.getIndex() + 1));
            assertThat(log().getLastCommittedIndex()).isLessThan(last.getIndex());

            await().atMost(LIMIT)
                    .until(() -> {
                        // So that it doesn't stand for election.
                        sender.send(append(leader, term, last, 0)).get(60, TimeUnit.SECONDS);
                        told.committed(new LogPosition(term, last.getIndex()));
                        return log().getLastCommittedIndex() == last.getIndex();
                    });
            await().atMost(LIMIT)
                    .until(() -> division.getInfo().getLastAppliedIndex() == last.getIndex());
        }
        assertThat(follower.fatal()).isEmpty();
    }
}
