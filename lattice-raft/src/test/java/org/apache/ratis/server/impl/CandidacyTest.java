package org.apache.ratis.server.impl;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.io.StringReader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Properties;
import java.util.concurrent.FutureTask;
import org.apache.ratis.server.impl.LeaderElection.ConfAndTerm;
import org.apache.ratis.server.impl.LeaderElection.Phase;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/// A real member of three, whose elections are played by the test, step by step, between what other members do to it.
@Timeout(120)
class CandidacyTest extends SteppedMember {
    private static final long LATER_TERM = 7;

    private long storedTerm() throws IOException {
        Path folder = member.getRaftStorage().getStorageDir().getCurrentDir().toPath();
        Properties stored = new Properties();
        stored.load(new StringReader(Files.readString(folder.resolve("raft-meta"))));
        return Long.parseLong(stored.getProperty("term"));
    }

    @Test
    void aTermIsNotRaisedWhileARequestIsLookedAt() throws Exception {
        FutureTask<ConfAndTerm> round =
                new FutureTask<>(() -> election.initElection(Phase.ELECTION));

        synchronized (member) {
            Thread thread = Thread.ofPlatform().start(round);
            await().forever()
                    .until(() -> thread.getState() == Thread.State.BLOCKED || round.isDone());
            assertThat(member.getInfo().getCurrentTerm()).isZero();
        }

        assertThat(round.get().getTerm()).isEqualTo(1);
        assertThat(storedTerm()).isEqualTo(1);
    }

    @Test
    void whoHasBecomeAFollowerBeginsNoRound() throws IOException {
        synchronized (member) {
            follow(LATER_TERM);

            for (Phase phase : Phase.values()) {
                assertThatThrownBy(() -> election.initElection(phase))
                        .hasMessageContaining("is no candidate any more");
            }
        }

        assertThat(member.getInfo().getCurrentTerm()).isEqualTo(LATER_TERM);
        assertThat(storedTerm()).isEqualTo(LATER_TERM);
    }

    @Test
    void whoIsClosedBeginsNoRound() throws IOException {
        server.close();

        assertThatThrownBy(() -> election.initElection(Phase.ELECTION))
                .hasMessageContaining("is no candidate any more");
    }

    @Test
    void votesOfOneTermMakeNoLeaderOfAnother() throws IOException {
        election.initElection(Phase.ELECTION);
        follow(LATER_TERM);
        awaitCandidacy();

        election.changeToLeader();

        assertThat(member.getInfo().isCandidate()).isTrue();
    }

    @Test
    void votesMakeALeaderOfTheirTerm() throws IOException {
        long term = election.initElection(Phase.ELECTION).getTerm();

        synchronized (member) {
            election.changeToLeader();

            assertThat(member.getInfo().isLeader()).isTrue();
            assertThat(member.getInfo().getCurrentTerm()).isEqualTo(term);
        }
    }
}
