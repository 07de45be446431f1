package io.lattice.raft.write;

import static org.assertj.core.api.Assertions.assertThat;

import io.lattice.proto.peer.ForwardReply;
import io.lattice.raft.peer.FakePeers;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/// A follower whose proposals are slow, and so has several in flight.
class ProposalForwarderTest {
    private static final long ROUND_NANOS = TimeUnit.MILLISECONDS.toNanos(80);

    private final ReentrantLock lock = new ReentrantLock();
    private final FakeLeadershipView raft = new FakeLeadershipView();
    private final FakePeers peers = new FakePeers();
    private final CommandQueue waiting =
            new CommandQueue(
                    TestSettings.writes(TestSettings.BATCH_WAIT_MAX),
                    new Backlogs(System.nanoTime()));
    private final PendingProposals proposals = new PendingProposals(waiting, 42);
    private final BatchTiming timing = new BatchTiming(new Backlogs(0), 0, 0);
    private final ProposalForwarder forwarder =
            new ProposalForwarder(
                    lock,
                    new Submitter(lock, new NoWork()),
                    raft,
                    peers,
                    new FakeDivision(),
                    proposals,
                    timing);

    private long deadline;

    @BeforeEach
    void followFromAfar() {
        raft.follows("n2", 3);
        for (int i = 0; i < 1_000; i++) {
            timing.proposalEnded(0, ROUND_NANOS);
        }
    }

    private void forward(String key) {
        take(key).run();
    }

    private Runnable take(String key) {
        assertThat(
                        waiting.add(
                                new CommandQueue.Pending(
                                        ProposerFixture.put(key, 1), Writer.NODE, ++deadline, null),
                                System.nanoTime()))
                .isTrue();
        return forwarder.take("n2", 3);
    }

    private long nanosUntilRoomLater() {
        return forwarder.nanosUntilRoom(System.nanoTime() + ROUND_NANOS);
    }

    @Test
    void onlySoManyProposalsAreInFlight() {
        for (int i = 0; i < Overlap.BATCHES_MAX; i++) {
            assertThat(nanosUntilRoomLater()).isZero();
            forward("k" + i);
        }

        assertThat(nanosUntilRoomLater()).isEqualTo(Overlap.NEVER);
    }

    @Test
    void aProposalDoesNotOvertakeOneThatIsStillBeingSent() {
        Runnable sending = take("a");
        assertThat(nanosUntilRoomLater()).isPositive();

        sending.run();

        assertThat(nanosUntilRoomLater()).isZero();
    }

    @Test
    void proposalsThatAreRefusedInTurnKeepTheirOrder() {
        forward("a");
        forward("b");

        peers.next("n2").forwarded(ForwardReply.Result.NOT_APPENDED);
        peers.next("n2").forwarded(ForwardReply.Result.NOT_APPENDED);

        assertThat(proposals.take(CommandQueue.Clients.ALL, 1 << 20).proposal.getCommandsList())
                .extracting(FakeDivision.Submitted::key)
                .containsExactly("a", "b");
    }

    @Test
    void aChangeOfLeaderLeavesAllProposalsUndecided() {
        forward("a");
        forward("b");

        raft.follows("n3", 4);
        forwarder.leaderChanged();

        assertThat(forwarder.isInFlight()).isFalse();
        assertThat(waiting.isEmpty()).isTrue();
        assertThat(proposals.removeIf(proposal -> proposal.undecided)).hasSize(2);
    }

    static final class NoWork implements Submitter.Source {
        @Override
        public @Nullable Runnable take() {
            return null;
        }

        @Override
        public boolean isReady() {
            return false;
        }

        @Override
        public long nanosToNext() {
            return Long.MAX_VALUE;
        }
    }
}
