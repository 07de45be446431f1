package io.lattice.raft.write;

import static org.assertj.core.api.Assertions.assertThat;

import io.lattice.proto.command.CommandBatch;
import io.lattice.proto.command.Proposal;
import io.lattice.proto.peer.ForwardRequest;
import io.lattice.raft.peer.FakePeers;
import io.lattice.raft.write.CommandQueue.Clients;
import io.lattice.raft.write.CommandQueue.Pending;
import io.lattice.raft.write.ForwardedQueue.Forwarded;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.locks.ReentrantLock;
import org.junit.jupiter.api.Test;

/// A light client's write passes another client's backlog of large values, on a follower and on the leader.
class ProposerFairnessTest {
    private static final int RUNAWAY = 11;
    private static final int POLITE = 12;
    private static final int LARGE_BYTES = 1 << 20;
    private static final long TERM = 3;

    /// The queue's clock is far ahead, so that no client's state ends while a test runs.
    private final long now = System.nanoTime() + Duration.ofHours(1).toNanos();

    private final CommandQueue waiting =
            new CommandQueue(
                    new WriteSettings(
                            Duration.ofSeconds(7),
                            4_096,
                            LARGE_BYTES,
                            Duration.ZERO,
                            100,
                            64 << 20),
                    new Backlogs(System.nanoTime()));
    private final PendingProposals proposals = new PendingProposals(waiting, 42);
    private final ForwardedQueue forwarded = new ForwardedQueue();

    ProposerFairnessTest() {
        waiting.backlogs().hintIf(() -> true);
    }

    private void send(int client, String key, int bytes) {
        Writer writer = new Writer(client, 0, () -> true);
        assertThat(
                        waiting.add(
                                new Pending(ProposerFixture.put(key, bytes), writer, now, null),
                                now))
                .isTrue();
    }

    private void forward(String key, int bytes, boolean light) {
        Proposal.Builder proposal =
                Proposal.newBuilder()
                        .addCommands(ProposerFixture.put(key, bytes))
                        .setProtects(true);
        if (!light) {
            proposal.addHeavyClients(RUNAWAY);
        }
        forwarded.add(new Forwarded(proposal.build(), TERM, "n2", _ -> {}));
    }

    private List<String> nextEntry(boolean ownFirst) {
        CommandBatch batch =
                EntryInFlight.take(
                                forwarded,
                                proposals,
                                TERM,
                                0,
                                (_, _) -> null,
                                ownFirst,
                                Clients.ALL,
                                now)
                        .message()
                        .batch();
        return batch.getProposalsList().stream()
                .flatMap(proposal -> proposal.getCommandsList().stream())
                .map(command -> command.getPut().getKey().toStringUtf8())
                .toList();
    }

    @Test
    void aFullEntryStillTakesTheLightClientsOfAllNodes() {
        send(RUNAWAY, "own 1", LARGE_BYTES);
        send(RUNAWAY, "own 2", LARGE_BYTES);
        forward("large 1", LARGE_BYTES, false);
        forward("large 2", LARGE_BYTES, false);
        forward("polite there", 10, true);
        send(POLITE, "polite here", 10);
        long mark = forwarded.mark();

        assertThat(nextEntry(false)).containsExactly("polite here", "large 1", "polite there");
        assertThat(forwarded.hasPassed(mark)).isFalse();
        assertThat(nextEntry(false)).containsExactly("large 2");
        assertThat(forwarded.hasPassed(mark)).isTrue();
        assertThat(nextEntry(true)).containsExactly("own 1");
    }

    @Test
    void aFollowerForwardsALightClientBesideTheOneProposalOfAHeavyOne() {
        ReentrantLock lock = new ReentrantLock();
        FakeLeadershipView raft = new FakeLeadershipView();
        ProposalForwarder forwarder =
                new ProposalForwarder(
                        lock,
                        new Submitter(lock, new ProposalForwarderTest.NoWork()),
                        raft,
                        new FakePeers(),
                        new FakeDivision(),
                        proposals,
                        new BatchTiming(waiting.backlogs(), 0, 0));
        waiting.backlogs().noteRequest(POLITE, now);
        for (int i = 0; i < 3; i++) {
            send(RUNAWAY, "large", LARGE_BYTES);
        }
        forwarder.take("n2", TERM).run();
        assertThat(forwarder.nanosUntilRoom(now)).isEqualTo(Overlap.NEVER);

        send(POLITE, "polite", 10);

        assertThat(forwarder.nanosUntilRoom(now)).isZero();
        forwarder.take("n2", TERM).run();
        assertThat(waiting.size()).isEqualTo(2);
        assertThat(forwarder.nanosUntilRoom(now)).isEqualTo(Overlap.NEVER);
    }

    @Test
    void aLeaderGivesLightClientsAnEntryBesideTheOneOfAHeavyClient() {
        ReentrantLock lock = new ReentrantLock();
        FakeLeadershipView raft = new FakeLeadershipView();
        FakeDivision division = new FakeDivision();
        raft.leads(TERM);
        EntryProposer entries =
                new EntryProposer(
                        lock,
                        new Submitter(lock, new ProposalForwarderTest.NoWork()),
                        raft,
                        division,
                        new FakeNotifier(),
                        proposals,
                        new BatchTiming(waiting.backlogs(), 0, 0));
        waiting.backlogs().noteRequest(POLITE, now);
        send(RUNAWAY, "large 1", LARGE_BYTES);
        send(RUNAWAY, "large 2", LARGE_BYTES);
        FakeDivision.Submitted large = append(entries, division);
        assertThat(entries.nanosUntilRoom(now)).isEqualTo(Overlap.NEVER);

        send(POLITE, "polite here", 10);
        Proposal.Builder there =
                Proposal.newBuilder()
                        .addCommands(ProposerFixture.put("polite there", 10))
                        .setProtects(true);
        assertThat(
                        entries.add(
                                ForwardRequest.newBuilder()
                                        .setTerm(TERM)
                                        .setProposal(there)
                                        .build(),
                                _ -> {}))
                .isTrue();

        assertThat(append(entries, division).keys()).containsExactly("polite here", "polite there");
        assertThat(entries.nanosUntilRoom(now)).isEqualTo(Overlap.NEVER);

        entries.applied(large.batch());
        assertThat(append(entries, division).keys()).containsExactly("large 2");
    }

    private FakeDivision.Submitted append(EntryProposer entries, FakeDivision division) {
        assertThat(entries.nanosUntilRoom(now)).isZero();
        entries.take(TERM, 0, (_, _) -> null).run();
        FakeDivision.Submitted entry = division.next();
        entry.beginAppend(TERM);
        return entry;
    }

    @Test
    void proposalsCarryNoHintsBelowTheFeatureLevel() {
        waiting.backlogs().hintIf(() -> false);
        send(POLITE, "polite", 10);
        send(RUNAWAY, "large", LARGE_BYTES / 2);
        send(RUNAWAY, "large", LARGE_BYTES / 2);

        Proposal proposal = proposals.take(Clients.ALL, LARGE_BYTES).proposal;

        assertThat(proposal.getCommandsCount()).isEqualTo(2);
        assertThat(proposal.getProtects()).isFalse();
        assertThat(proposal.getHeavyClientsList()).isEmpty();
    }
}
