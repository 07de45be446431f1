package io.lattice.raft.write;

import static org.assertj.core.api.Assertions.assertThat;

import io.lattice.proto.command.CommandBatch;
import io.lattice.proto.command.Proposal;
import io.lattice.proto.peer.ForwardReply;
import io.lattice.raft.peer.FakePeers;
import io.lattice.statemachine.apply.LogPosition;
import io.lattice.statemachine.txn.Outcome;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/// What passes between a follower and its leader: no command is in the log twice, and every caller is told once.
@Timeout(60)
class ProposerForwardingTest extends ProposerFixture {
    @Test
    void aFollowerForwardsItsCommandsInOrder() {
        standing.follows("n2", 5);
        List.of("a", "b", "c").forEach(this::propose);

        while (told.size() < 3) {
            Proposal next = peers.next("n2").proposal();
            assertThat(next.getOrigin()).isEqualTo(ORIGIN);
            apply(batch(next));
        }

        assertThat(told).containsExactly("a gets a", "b gets b", "c gets c");
        assertThat(sink.isQuiet()).isTrue();
    }

    @Test
    void theLeadersReplyDoesNotCompleteAFollowersProposal() {
        standing.follows("n2", 5);
        propose("a");
        FakePeers.Asked asked = peers.next("n2");

        asked.forwarded(ForwardReply.Result.COMMITTED);
        assertThat(told).as("not applied here yet").isEmpty();

        apply(batch(asked.proposal()));
        assertThat(told).containsExactly("a gets a");
    }

    @Test
    void aFollowerLearnsFromTheReplyWhatIsCommitted() {
        standing.follows("n2", 5);
        propose("a");
        FakePeers.Asked asked = peers.next("n2");

        asked.committed(5, 17);

        assertThat(sink.learned).containsExactly(new LogPosition(5, 17));
        assertThat(told).as("not applied here yet").isEmpty();
    }

    @Test
    void aFollowerThatHasTheEntryOnDiskIsToldByTheAnswer() {
        notifier.stored = true;
        forward(1, "x");
        CommandBatch entry = sink.next().batch();

        commit(entry);

        assertThat(replies)
                .containsExactly(
                        ForwardReply.newBuilder()
                                .setResult(ForwardReply.Result.COMMITTED)
                                .setTerm(5)
                                .setIndex(11)
                                .build());
        assertThat(notifier.announced).containsExactly(new LogPosition(5, 11));
        apply(entry);
        assertThat(forwards).as("answered once").hasSize(1);
    }

    @Test
    void aFollowerThatLacksTheEntryIsToldWhenItHasIt() {
        forward(1, "x");
        CommandBatch entry = sink.next().batch();

        commit(entry);

        assertThat(notifier.announced).containsExactly(new LogPosition(5, 11));
        assertThat(forwards).isEmpty();
        apply(entry);
        assertThat(replies)
                .containsExactly(
                        ForwardReply.newBuilder().setResult(ForwardReply.Result.COMMITTED).build());
    }

    @Test
    void anotherEntrysCommitAnswersNothing() {
        notifier.stored = true;
        forward(1, "x");
        sink.next();

        commit(batch(foreign(7, "y")));

        assertThat(forwards).isEmpty();
    }

    @Test
    void whatWasAnsweredWhenItWasCommittedIsNotAnsweredWhenItsTimeIsUp() {
        notifier.stored = true;
        forward(1, "x");
        FakeDivision.Submitted entry = sink.next();
        entry.beginAppend(5);
        commit(entry.batch());

        proposer.tick(afterTimeout());

        assertThat(forwards).containsExactly(ForwardReply.Result.COMMITTED);
    }

    @Test
    void aRefusedForwardIsRoutedAnew() {
        standing.follows("n2", 5);
        propose("a");
        FakePeers.Asked refused = peers.next("n2");
        standing.follows("n3", 6);

        refused.forwarded(ForwardReply.Result.NOT_APPENDED);

        Proposal again = peers.next("n3").proposal();
        apply(6, batch(again));
        assertThat(told).containsExactly("a gets a");
    }

    @Test
    void aRefusedForwardIsSubmittedHereIfThisNodeLeadsByNow() {
        standing.follows("n2", 5);
        propose("a");
        FakePeers.Asked refused = peers.next("n2");
        standing.leads(6);

        refused.forwarded(ForwardReply.Result.NOT_APPENDED);

        assertThat(sink.next().keys()).containsExactly("a");
    }

    @Test
    void aRefusalThatComesDuringTheStopLeavesNoCallerWaiting() {
        standing.follows("n2", 5);
        propose("sent");
        FakePeers.Asked asked = peers.next("n2");
        standing.follows(null, 5);
        proposer.propose(
                put("queued", 1),
                new Proposer.Completion() {
                    @Override
                    public void done(Outcome outcome) {
                        told.add("queued is applied");
                    }

                    @Override
                    public void failed(ProposalFailure failure) {
                        asked.forwarded(ForwardReply.Result.NOT_APPENDED);
                    }
                });

        proposer.stop();

        assertThat(told).containsExactly("sent LEADER_LOST");
    }

    @Test
    void aForwardWhoseStreamBrokeIsNeverSentAgain() {
        standing.follows("n2", 5);
        propose("a");
        peers.next("n2").lost();
        standing.follows("n3", 6);
        propose("b");

        Proposal next = peers.next("n3").proposal();

        assertThat(next.getCommandsList().stream().map(FakeDivision.Submitted::key))
                .containsExactly("b");
        applyConfiguration(6);
        assertThat(told).containsExactly("a LEADER_LOST");
        apply(6, batch(next));
        assertThat(told).containsExactly("a LEADER_LOST", "b gets b");
    }

    @Test
    void aForwardThatTheLeaderCanNotDecideIsNeverSentAgain() {
        standing.follows("n2", 5);
        propose("a");
        FakePeers.Asked undecided = peers.next("n2");
        undecided.forwarded(ForwardReply.Result.UNDECIDED);
        propose("b");

        FakePeers.Asked next = peers.next("n2");
        assertThat(next.proposal().getCommandsCount()).isEqualTo(1);

        apply(5, batch(undecided.proposal()));
        assertThat(told).as("it was appended after all").containsExactly("a gets a");
    }

    @Test
    void aNewLeaderIsNotSentWhatTheOldOneHas() {
        standing.follows("n2", 5);
        propose("a");
        FakePeers.Asked old = peers.next("n2");
        standing.follows("n3", 6);
        propose("b");

        proposer.leaderChanged();

        FakePeers.Asked next = peers.next("n3");
        assertThat(next.proposal().getCommandsList().stream().map(FakeDivision.Submitted::key))
                .containsExactly("b");
        old.forwarded(ForwardReply.Result.NOT_APPENDED);
        apply(6, batch(next.proposal()));
        assertThat(peers.next("n3").proposal().getCommandsCount())
                .as("only now is it known that a can be sent again")
                .isEqualTo(1);
    }

    @Test
    void forwardedProposalsAndOwnCommandsShareAnEntry() {
        propose("a");
        FakeDivision.Submitted first = sink.next();
        forward(1, "x");
        forward(7, "y");
        propose("b");
        apply(first.batch());

        FakeDivision.Submitted second = sink.next();

        assertThat(second.keys())
                .as("the leader's own come first, since ticks are among them")
                .containsExactly("b", "x", "y");
        assertThat(forwards).isEmpty();
        apply(second.batch());
        assertThat(forwards)
                .containsExactly(ForwardReply.Result.COMMITTED, ForwardReply.Result.COMMITTED);
        assertThat(told).containsExactly("a gets a", "b gets b");
    }

    /// As with values of a megabyte: else followers that always have one waiting would hold up the leader's clients, and its ticks.
    @Test
    void ownCommandsAndForwardedProposalsTakeTurnsIfEachFillsAnEntry() {
        int large = TestSettings.BATCH_BYTES_MAX - 100;
        propose("a", large);
        FakeDivision.Submitted entry = sink.next();
        forwardLarge(1, "w", large);
        forwardLarge(2, "x", large);
        propose("b", large);
        propose("c", large);
        List<String> keys = new ArrayList<>();
        for (int sequence = 3; sequence < 8; sequence++) {
            apply(entry.batch());
            entry = sink.next();
            keys.addAll(entry.keys());
            forwardLarge(sequence, "y" + sequence, large);
        }

        assertThat(keys).containsExactly("b", "w", "x", "c", "y3");
    }

    @Test
    void aFollowerRefusesForwardedProposals() {
        standing.follows("n2", 5);

        forward(1, "x");

        assertThat(forwards).containsExactly(ForwardReply.Result.NOT_APPENDED);
    }

    @Test
    void aForwardThatComesAfterALaterOneIsRefused() {
        forward(2, "y");
        apply(sink.next().batch());

        forward(1, "x");
        forward(2, "y");

        assertThat(forwards)
                .containsExactly(
                        ForwardReply.Result.COMMITTED,
                        ForwardReply.Result.NOT_APPENDED,
                        ForwardReply.Result.NOT_APPENDED);
        forward(3, "z");
        assertThat(sink.next().keys()).containsExactly("z");
    }

    @Test
    void aForwardOfAnotherTermIsRefused() {
        standing.leads(6);

        forward(5, 1, "x");
        forward(7, 2, "y");

        assertThat(forwards)
                .containsExactly(
                        ForwardReply.Result.NOT_APPENDED, ForwardReply.Result.NOT_APPENDED);
        assertThat(sink.isQuiet()).isTrue();
        forward(6, 1, "z");
        assertThat(sink.next().keys()).containsExactly("z");
    }

    @Test
    void aFollowerSaysInWhichTermItForwards() {
        standing.follows("n2", 5);

        propose("a");

        assertThat(peers.next("n2").request().getForward().getTerm()).isEqualTo(5);
    }

    @Test
    void aForwardedProposalThatWaitsWhenLeadershipIsLostIsRefused() {
        propose("a");
        FakeDivision.Submitted first = sink.next();
        forward(1, "x");
        standing.follows("n2", 6);

        first.notAppended();

        peers.next("n2");
        assertThat(forwards).containsExactly(ForwardReply.Result.NOT_APPENDED);
    }

    @Test
    void aForwardedProposalThatWaitsOverALossOfLeadershipIsRefused() {
        propose("a");
        FakeDivision.Submitted first = sink.next();
        forward(1, "x");
        standing.leads(7);

        first.notAppended();

        assertThat(sink.next().keys()).containsExactly("a");
        assertThat(forwards).containsExactly(ForwardReply.Result.NOT_APPENDED);
    }

    @Test
    void theForwardingNodeIsToldOnceOfAnEntryThatIsGivenUp() {
        forward(1, "x");
        FakeDivision.Submitted hanging = sink.next();

        proposer.tick(afterTimeout());
        hanging.notAppended();

        assertThat(forwards).containsExactly(ForwardReply.Result.NOT_APPENDED);
    }

    @Test
    void theForwardingNodeIsToldWhetherAFailedEntryMayHaveBeenAppended() {
        forward(1, "x");
        sink.next().notAppended();
        assertThat(forwards).containsExactly(ForwardReply.Result.NOT_APPENDED);

        forward(2, "y");
        sink.next().undecided(5);
        assertThat(forwards)
                .containsExactly(ForwardReply.Result.NOT_APPENDED, ForwardReply.Result.UNDECIDED);
    }

    @Test
    void othersHearOfACommitEvenIfTheNextEntryFollowsAtOnce() {
        propose("a");
        CommandBatch entry = sink.next().batch();
        propose("b");

        commit(entry);

        assertThat(notifier.announced).containsExactly(new LogPosition(standing.term(), 11));
    }
}
