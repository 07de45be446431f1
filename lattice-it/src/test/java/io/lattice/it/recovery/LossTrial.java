package io.lattice.it.recovery;

import static io.lattice.it.recovery.AdvisedMachines.LIMIT;
import static io.lattice.it.recovery.AdvisedMachines.NODES;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Sets;
import com.google.protobuf.ByteString;
import io.grpc.StatusRuntimeException;
import io.lattice.it.CommitSeed;
import io.lattice.it.cluster.NodeClient;
import io.lattice.it.cluster.ServerFolder;
import io.lattice.it.recovery.LossCase.Harm;
import io.lattice.it.sick.NodeFiles;
import io.lattice.proto.etcdserverpb.PutRequest;
import io.lattice.proto.etcdserverpb.RangeRequest;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;

/// Harms a cluster, and follows the printed advice of `lattice recover` literally. The cluster must end with three voters,
/// and must lack exactly the writes that the advice has named. An instance is used once.
final class LossTrial {
    static final long SEED = CommitSeed.of("losses");
    private static final int WRITES = 5;

    /// How long a client tries each restarted node. It does not matter to the test whether the node serves by then.
    private static final int CLIENT_SECONDS = 6;

    private static final String RANGE =
            "revisions? (?<first>\\d+)(?: to (?<last>\\d+))? of tenant default";
    private static final Pattern LOST =
            Pattern.compile("It loses " + RANGE + ", which (?<holders>.*)");
    private static final Pattern UNCOMPARED =
            Pattern.compile("It loses whatever only (?<holders>.*) in " + RANGE);

    /// The writes of the cluster itself, and those that harmed nodes have taken instead.
    private final List<Write> original = new ArrayList<>();

    private final List<Write> diverged = new ArrayList<>();
    private final Set<Integer> divergedNodes = new HashSet<>();

    private record Write(String key, long revision) {}

    void play(LossCase setting) throws IOException {
        try (AdvisedMachines machines =
                new AdvisedMachines(
                        ServerFolder.of("LossMatrixTest").resolve(setting.toString()), setting)) {
            machines.build();
            write(machines, setting);
            List<Integer> harmed = setting.loss().nodes;
            Harm harm = setting.loss().harm;
            if (harm == Harm.OLDER) {
                harmed.forEach(machines::takeImage);
            }
            write(machines, setting);
            harm(machines, setting);
            Set<Integer> intact =
                    Sets.difference(
                            Set.copyOf(NODES),
                            harm == Harm.MOVED || harm == Harm.DAMAGED_STORE
                                    ? Set.of()
                                    : Set.copyOf(harmed));
            // No advice can name the writes of which no copy is left.
            Set<Write> destroyed =
                    Set.copyOf(
                            !intact.isEmpty() || setting.backedUp()
                                    ? List.of()
                                    : original.subList(
                                            harm == Harm.OLDER ? WRITES : 0, 2 * WRITES));

            AdvisedOperator operator =
                    new AdvisedOperator(
                            machines,
                            setting.asked(),
                            intact,
                            SEED + setting.toString().hashCode());
            operator.recover();

            machines.awaitOneCluster();
            String advice = String.join("\n", operator.followed);
            Set<Write> lost = Sets.union(named(LOST, advice), destroyed);
            for (int node : NODES) {
                // Of uncompared revisions, those are lost that the kept copy has never had.
                assertThat(missingOn(machines, node))
                        .as("%s, seed %d:%n%s", setting, SEED, advice)
                        // A damaged log may still give some of the destroyed writes.
                        .containsAll(harm == Harm.DAMAGED_LOG ? named(LOST, advice) : lost)
                        .matches(
                                Sets.union(lost, named(UNCOMPARED, advice))::containsAll,
                                "has no write that the advice does not name");
            }
            if (!destroyed.isEmpty() && advice.contains("only voter")) {
                assertThat(advice).containsAnyOf("any last writes", "all earlier data");
            }
            System.out.printf(
                    "recovered %s: %d named, %d uncompared, %d destroyed; %s%n",
                    setting,
                    named(LOST, advice).size(),
                    named(UNCOMPARED, advice).size(),
                    destroyed.size(),
                    operator.followed.stream()
                            .map(choice ->
                                    choice.lines()
                                            .findFirst()
                                            .orElseThrow()
                                            .replaceFirst(".*?: ", ""))
                            .toList());
            machines.close();
            machines.run(1, "rm -rf n?/ image?").orThrow();
        }
    }

    /// Makes writes that all nodes and the backup have.
    private void write(AdvisedMachines machines, LossCase setting) {
        machines.awaitOneCluster();
        try (NodeClient client = machines.connect(1)) {
            for (int i = 0; i < WRITES; i++) {
                original.add(put(client, "key" + original.size()));
            }
        }
        if (setting.backedUp()) {
            machines.until(1, "lattice backup now");
        }
        machines.awaitOneCluster();
    }

    private static Write put(NodeClient client, String key) {
        PutRequest request = PutRequest.newBuilder().setKey(ByteString.copyFromUtf8(key)).build();
        return new Write(key, client.kv(LIMIT.toSeconds()).put(request).getHeader().getRevision());
    }

    private void harm(AdvisedMachines machines, LossCase setting) throws IOException {
        List<Integer> harmed = setting.loss().nodes;
        machines.kill(harmed);
        switch (setting.loss().harm) {
            case EMPTIED -> harmed.forEach(node -> machines.run(node, "rm -r n" + node).orThrow());
            case OLDER ->
                    harmed.forEach(node ->
                            machines.run(node, "rm -r n%d; mv image%<d n%<d".formatted(node))
                                    .orThrow());
            case MOVED -> machines.move();
            case DAMAGED_STORE, DAMAGED_LOG -> {
                String kind =
                        setting.loss().harm == Harm.DAMAGED_LOG
                                ? "log_inprogress_N"
                                : "db/MANIFEST-N";
                for (int node : harmed) {
                    var _ = machines.files(node).harm(kind, NodeFiles.Harm.FLIP);
                }
            }
        }
        if (!setting.restarted()) {
            return;
        }
        harmed.forEach(machines::start);
        harmed.forEach(machines::awaitStarted);
        List<Integer> serving =
                harmed.parallelStream().filter(node -> servesSoon(machines, node)).toList();
        if (!serving.isEmpty()) {
            writeAfterHarm(machines, serving.getFirst());
            if (setting.backedUp()) {
                // It fails in a cluster that does not own the location.
                machines.run(serving.getFirst(), "lattice backup now");
            }
        }
    }

    private static boolean servesSoon(AdvisedMachines machines, int node) {
        try (NodeClient client = machines.connect(node)) {
            return client.kv(CLIENT_SECONDS)
                    .withWaitForReady()
                    .range(RangeRequest.newBuilder().setKey(ByteString.copyFromUtf8("key")).build())
                    .hasHeader();
        } catch (StatusRuntimeException doesNotServe) {
            return false;
        }
    }

    private void writeAfterHarm(AdvisedMachines machines, int node) {
        try (NodeClient client = machines.connect(node)) {
            Write write = put(client, "later");
            if (write.revision > original.getLast().revision) {
                original.add(write);
            } else {
                diverged.addAll(List.of(write, put(client, "still later")));
                divergedNodes.add(node);
            }
        }
    }

    /// Returns the writes that the losses name by their revisions and by a copy that has them.
    private Set<Write> named(Pattern kind, String advice) {
        Set<Write> lost = new HashSet<>();
        for (MatchResult loss : kind.matcher(advice).results().toList()) {
            long first = Long.parseLong(loss.group("first"));
            long last = loss.group("last") == null ? first : Long.parseLong(loss.group("last"));
            boolean ofOriginal =
                    Collections.disjoint(
                            AdvisedOperator.nodesIn(loss.group("holders")), divergedNodes);
            (ofOriginal ? original : diverged)
                    .stream()
                            .filter(write -> first <= write.revision && write.revision <= last)
                            .forEach(lost::add);
        }
        return lost;
    }

    private Set<Write> missingOn(AdvisedMachines machines, int node) {
        Set<Write> missing = new HashSet<>(original);
        missing.addAll(diverged);
        ByteString all = ByteString.copyFrom(new byte[1]);
        try (NodeClient client = machines.connect(node)) {
            client.kv(LIMIT.toSeconds())
                    .range(RangeRequest.newBuilder().setKey(all).setRangeEnd(all).build())
                    .getKvsList()
                    .forEach(kept ->
                            missing.remove(
                                    new Write(
                                            kept.getKey().toStringUtf8(), kept.getModRevision())));
        }
        return missing;
    }
}
