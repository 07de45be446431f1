package io.lattice.raft.write;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.lattice.proto.command.Command;
import io.lattice.proto.command.CommandBatch;
import io.lattice.proto.command.LeaseRenew;
import io.lattice.proto.command.Proposal;
import io.lattice.proto.etcdserverpb.PutRequest;
import io.lattice.raft.write.CommandQueue.Clients;
import io.lattice.raft.write.CommandQueue.Pending;
import io.lattice.statemachine.txn.Outcome;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

class CommandQueueTest {
    private static final int CAPACITY = 1_600;
    private static final int FLOOD = 1;
    private static final int QUIET = 2;
    private static final int RUNAWAY = 11;
    private static final int POLITE = 12;
    private static final int BATCH_BYTES = 1 << 20;

    private final CommandQueue queue = newQueue();

    private long nextNumber;
    private long now;

    @Test
    void aSingleTenantFillsBatchesInOrder() {
        addAll(FLOOD, 1_000, 100);

        List<Pending> taken = take();

        assertThat(taken).hasSize(1_000);
        assertThat(taken).extracting(Pending::deadlineNanos).isSorted();
        assertThat(queue.isEmpty()).isTrue();
    }

    @Test
    void aTenantsOnlyCommandIsInTheNextBatchHoweverManyAnotherHas() {
        addAll(FLOOD, 1_500, 100);
        addAll(QUIET, 1, 100);

        List<Pending> taken = take();

        assertThat(keyspaces(taken)).contains(QUIET);
        assertThat(taken).hasSizeLessThan(200);
        assertThat(keyspaces(take())).containsOnly(FLOOD).hasSizeBetween(100, 150);
    }

    @Test
    void largeCommandsOfOneTenantDoNotKeepOutSmallOnesOfAnother() {
        addAll(FLOOD, 20, 300_000);
        addAll(QUIET, 10, 100);

        List<Pending> taken = take();

        assertThat(keyspaces(taken).stream().filter(k -> k == QUIET)).hasSize(10);
        assertThat(keyspaces(taken).stream().filter(k -> k == FLOOD)).hasSize(1);
    }

    @Test
    void whoFillsTheQueueIsRefusedAndOthersAreNot() {
        addAll(FLOOD, CAPACITY, 10);

        assertThat(queue.add(pending(FLOOD, 10), now)).isFalse();
        assertThat(queue.add(pending(QUIET, 10), now)).isTrue();
        assertThat(queue.size()).isEqualTo(CAPACITY + 1);
    }

    @Test
    void aClientsBacklogIsCutIntoShortBatchesWhileALightClientIsAround() {
        send(client(RUNAWAY), 1_500, 100);
        send(client(POLITE), 1, 100);

        assertThat(clients(take())).contains(POLITE).hasSizeLessThan(400);
        assertThat(take()).hasSizeLessThan(400);

        now += Duration.ofSeconds(11).toNanos();
        send(client(RUNAWAY), 1, 100);
        assertThat(take()).hasSizeGreaterThan(700);
    }

    @Test
    void equallyBusyClientsFillBatches() {
        for (int i = 0; i < 500; i++) {
            for (int client = 1; client <= 3; client++) {
                send(client(client), 1, 100);
            }
        }

        assertThat(take()).hasSize(1_500);
    }

    @Test
    void estimatedWorkCountsLikeManyCommands() {
        send(client(POLITE), 1, 100);
        send(new Writer(RUNAWAY, 50_000, () -> true), 5, 100);

        assertThat(clients(take())).containsExactly(POLITE, RUNAWAY);
    }

    @Test
    void aLightClientOnAnotherNodeShortensTheBatchesHere() {
        CommandQueue other = newQueue();
        other.backlogs().noteRequest(POLITE, now);
        send(client(RUNAWAY), 300, 100);

        tell(queue, other);
        assertThat(other.backlogs().owesHint(now)).isTrue();
        assertThat(other.add(pending(0, 1), now)).isTrue();
        tell(other, queue);

        send(client(RUNAWAY), 1_000, 100);
        assertThat(take()).hasSizeLessThan(400);
    }

    @Test
    void shortBatchesShrinkWhileTheyAreSlowAndGrowAgain() {
        int quick = sizeAfterEntriesOf(Duration.ofMillis(5));

        assertThat(sizeAfterEntriesOf(Duration.ofMillis(50))).isBetween(quick / 3, 2 * quick / 3);
        assertThat(sizeAfterEntriesOf(Duration.ofMillis(5))).isEqualTo(quick);
    }

    private int sizeAfterEntriesOf(Duration each) {
        for (int i = 0; i < 300; i++) {
            now += each.toNanos();
            queue.backlogs().noteRequest(POLITE, now);
            send(client(RUNAWAY), 1_000 - queue.size(), 100);
            tell(queue, queue);
        }
        return take().size();
    }

    @Test
    void aClientIsNotProtectedFromItself() {
        CommandQueue other = newQueue();
        other.backlogs().noteRequest(RUNAWAY, now);
        send(client(RUNAWAY), 300, 100);

        tell(queue, other);

        assertThat(other.backlogs().protects(now)).isFalse();
    }

    /// Takes a proposal from one queue, and shows it to the other as an applied entry.
    private void tell(CommandQueue from, CommandQueue to) {
        Proposal.Builder proposal = Proposal.newBuilder();
        assertThat(from.takeInto(proposal, Clients.ALL, BATCH_BYTES, now)).isNotEmpty();
        to.backlogs().applied(CommandBatch.newBuilder().addProposals(proposal).build(), now);
    }

    @Test
    void aClientThatFillsTheQueueIsRefusedButNotAnotherOfItsTenantOrARenewal() {
        send(client(RUNAWAY), CAPACITY, 10);
        Command renewal =
                Command.newBuilder()
                        .setKeyspace(FLOOD)
                        .setLeaseRenew(LeaseRenew.newBuilder().addIds(7))
                        .build();

        assertThat(queue.add(pending(FLOOD, client(RUNAWAY), 10), now)).isFalse();
        assertThat(queue.add(pending(FLOOD, client(POLITE), 10), now)).isTrue();
        assertThat(queue.add(new Pending(renewal, Writer.NODE, 0, new NobodyWaits()), now))
                .isTrue();
        assertThat(take().getFirst().command()).isEqualTo(renewal);
    }

    @Test
    void aCommandThatFillsABatchIsNotKeptOutByATick() {
        addAll(FLOOD, 2, BATCH_BYTES);
        addAll(0, 1, 10);

        assertThat(keyspaces(take())).containsExactly(0, FLOOD);
    }

    @Test
    void aRequeuedCommandIsFoundWhenItIsLateAlthoughAFresherOneWasTakenBeforeIt() {
        addAll(FLOOD, 1, 10);
        addAll(0, 1, 10);
        queue.putBack(take());

        assertThat(keyspaces(queue.removeAbandoned(0))).containsExactly(FLOOD);
    }

    @Test
    void manyClientsCannotGrowTheQueueWithoutBound() {
        for (int client = 1; client <= 10 * CAPACITY; client++) {
            var _ = queue.add(pending(FLOOD, client(client), 10), now);
        }

        assertThat(queue.size()).isEqualTo(2 * CAPACITY);
        assertThat(queue.add(pending(QUIET, 10), now)).isTrue();
    }

    @Test
    void commandsThatNobodyWaitsForAreLeftOutAndReturned() {
        Writer gone = new Writer(RUNAWAY, 0, () -> false);
        send(gone, 50, 10);
        send(client(RUNAWAY), 1, 10);
        send(gone, 50, 10);

        assertThat(take()).hasSize(1);
        assertThat(queue.removeAbandoned(-1)).hasSize(100);
        assertThat(queue.isEmpty()).isTrue();
    }

    @Test
    void forEachCommandThatAClientHasGivenUpItsNewestGoesFirst() {
        send(client(RUNAWAY), 7, 10);

        assertThat(queue.removeAbandoned(1)).hasSize(2);

        assertThat(take()).extracting(Pending::deadlineNanos).containsExactly(6L, 5L, 2L, 3L, 4L);
    }

    @Test
    void theClustersOwnCommandsGoFirst() {
        addAll(FLOOD, 500, 100);
        addAll(0, 1, 10);

        assertThat(keyspaces(take()).getFirst()).isZero();
    }

    @Test
    void whatIsPutBackGoesBeforeAllOthers() {
        addAll(FLOOD, 10, 100);
        addAll(QUIET, 10, 100);
        List<Pending> taken = take();
        addAll(QUIET, 5, 100);

        queue.putBack(taken);

        assertThat(take().subList(0, 20)).containsExactlyElementsOf(taken);
        assertThat(queue.isEmpty()).isTrue();
    }

    @Test
    void lateCommandsOfAllTenantsAreFound() {
        addAll(FLOOD, 3, 10);
        addAll(QUIET, 3, 10);

        List<Integer> late =
                queue.removeAbandoned(4).stream()
                        .map(next -> next.command().getKeyspace())
                        .toList();

        // Numbers 0 to 4 are late, 5 isn't.
        assertThat(late).containsExactlyInAnyOrder(FLOOD, FLOOD, FLOOD, QUIET, QUIET);
        assertThat(queue.size()).isEqualTo(1);
        assertThat(take()).hasSize(1);
    }

    @Test
    void nothingIsLostOrReorderedWhateverHappens() {
        long seed = Long.getLong("queue.seed", System.nanoTime());
        System.out.println("CommandQueueTest: -Dqueue.seed=" + seed);
        Random random = new Random(seed);
        List<Pending> added = new ArrayList<>();
        List<Pending> left = new ArrayList<>();
        for (int i = 0; i < 20_000; i++) {
            switch (random.nextInt(4)) {
                case 0, 1 -> {
                    now += random.nextInt(10_000_000);
                    boolean waits = random.nextInt(20) > 0;
                    Writer writer = new Writer(random.nextInt(4), 0, () -> waits);
                    Pending next = pending(random.nextInt(5), writer, 1 + random.nextInt(20_000));
                    if (queue.add(next, now)) {
                        added.add(next);
                    }
                }
                case 2 -> {
                    if (!queue.isEmpty()) {
                        List<Pending> taken = take();
                        assertThat(taken).isNotEmpty();
                        if (random.nextInt(10) == 0) {
                            queue.putBack(taken);
                        } else {
                            left.addAll(taken);
                        }
                    }
                }
                default -> left.addAll(queue.removeAbandoned(nextNumber - 100));
            }
            left.addAll(queue.removeAbandoned(-1));
            assertThat(queue.size()).isEqualTo(added.size() - left.size());
        }
        while (!queue.isEmpty()) {
            left.addAll(take());
        }
        left.addAll(queue.removeAbandoned(-1));
        addAll(7, 1, 10);
        addAll(0, 1, 10);
        queue.putBack(take());
        addAll(FLOOD, 3, 10);
        assertThat(queue.removeAll()).hasSize(5);

        assertThat(left).containsExactlyInAnyOrderElementsOf(added);
        assertThat(queue.isEmpty()).isTrue();
    }

    private void addAll(int keyspace, int count, int bytes) {

        for (int i = 0; i < count; i++) {
            assertThat(queue.add(pending(keyspace, bytes), now)).isTrue();
        }
    }

    /// Its deadline is its number.
    private Pending pending(int keyspace, int bytes) {
        return pending(keyspace, Writer.NODE, bytes);
    }

    private static Writer client(int number) {
        return new Writer(number, 0, () -> true);
    }

    private void send(Writer writer, int count, int bytes) {
        for (int i = 0; i < count; i++) {
            assertThat(queue.add(pending(FLOOD, writer, bytes), now)).isTrue();
        }
    }

    private static List<Integer> clients(List<Pending> pendings) {
        return pendings.stream().map(pending -> pending.writer().client()).toList();
    }

    private Pending pending(int keyspace, Writer writer, int bytes) {
        Command command =
                Command.newBuilder()
                        .setKeyspace(keyspace)
                        .setPut(
                                PutRequest.newBuilder()
                                        .setValue(ByteString.copyFrom(new byte[bytes])))
                        .build();
        return new Pending(command, writer, nextNumber++, new NobodyWaits());
    }

    private List<Pending> take() {
        return queue.takeInto(Proposal.newBuilder(), Clients.ALL, BATCH_BYTES, now);
    }

    private static List<Integer> keyspaces(List<Pending> pendings) {
        return pendings.stream().map(p -> p.command().getKeyspace()).toList();
    }

    private static CommandQueue newQueue() {
        Backlogs backlogs = new Backlogs(0);
        backlogs.hintIf(() -> true);
        return new CommandQueue(
                new WriteSettings(
                        Duration.ofSeconds(7),
                        4_096,
                        BATCH_BYTES,
                        Duration.ZERO,
                        CAPACITY,
                        64L << 20),
                backlogs);
    }

    private static final class NobodyWaits implements Proposer.Completion {
        @Override
        public void done(Outcome outcome) {
            throw new AssertionError("the queue doesn't answer");
        }

        @Override
        public void failed(ProposalFailure failure) {
            throw new AssertionError("the queue doesn't answer");
        }
    }
}
