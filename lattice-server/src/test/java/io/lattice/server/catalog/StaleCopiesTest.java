package io.lattice.server.catalog;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageOrBuilder;
import com.google.protobuf.util.JsonFormat;
import io.lattice.cp.document.CatalogDocuments;
import io.lattice.cp.document.TenantDefaults;
import io.lattice.cp.manifest.Manifest;
import io.lattice.cp.manifest.StandaloneManifest;
import io.lattice.cp.policy.CompactionPolicy;
import io.lattice.cp.policy.LeaseTtlPolicy;
import io.lattice.cp.policy.QuotaPolicy;
import io.lattice.proto.manifest.GroupDocument;
import io.lattice.proto.manifest.TenantDocument;
import io.lattice.proto.peer.CatalogCopy;
import io.lattice.proto.peer.DescribeGroupRequest;
import io.lattice.proto.peer.GroupState;
import io.lattice.raft.ClusterLife;
import io.lattice.statemachine.Seeds;
import io.lattice.statemachine.keyspace.Keyspace;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/// The first group was restored, and has forgotten that some of its tenants have moved. The other groups come and
/// go, or dispute the catalog, and the node restarts, at random.
@Tag(Seeds.MODEL)
class StaleCopiesTest {
    private static final List<String> OTHER_GROUPS = List.of("g2", "g3");
    private static final List<String> TENANTS = List.of("acme", "shop");
    private static final long MOVE_EPOCH = 5;
    private static final Duration MINUTE = Duration.ofMinutes(1);
    private static final TenantDefaults DEFAULTS =
            new TenantDefaults(
                    new LeaseTtlPolicy(MINUTE, MINUTE, MINUTE),
                    QuotaPolicy.UNLIMITED,
                    MINUTE,
                    new CompactionPolicy.Revisions(1_000));

    /// The group that each moved tenant is in.
    private final Map<String, String> moved = new TreeMap<>();

    private final Set<String> reachable = new HashSet<>();
    private CatalogManifest manifests;
    private SplittableRandom random;

    @TempDir private Path directory;

    static LongStream seeds() {
        return Seeds.ofModel(40);
    }

    private void restore(long seed) throws IOException {
        random = new SplittableRandom(seed);
        for (String tenant : TENANTS) {
            if (random.nextBoolean()) {
                moved.put(tenant, OTHER_GROUPS.get(random.nextInt(OTHER_GROUPS.size())));
            }
        }
        Manifest.Group first =
                new Manifest.Group(List.of(new Manifest.Replica("n1", "n1:2380")), List.of());
        manifests =
                new CatalogManifest(
                        directory,
                        new Manifest(Map.of(), Map.of("g1", first)),
                        DEFAULTS,
                        "default",
                        true);
        assertThat(manifests.accept(catalog(Map.of(), Map.of("a", 3L)))).isTrue();
    }

    private static CatalogCopy catalog(Map<String, String> moves, Map<String, Long> history)
            throws IOException {
        CatalogCopy.Builder copy = CatalogCopy.newBuilder().setRevision(2);
        copy.getHistoryBuilder().putAllChanges(history);
        for (String group : OTHER_GROUPS) {
            GroupDocument.Builder document = GroupDocument.newBuilder();
            document.addReplicasBuilder()
                    .setNodeId(nodeOf(group))
                    .setRaftAddress(nodeOf(group) + ":2380");
            add(copy, "groups/" + group, document);
        }
        for (String tenant : TENANTS) {
            TenantDocument.Builder document =
                    TenantDocument.newBuilder().setGroup("g1").setRoutingEpoch(1);
            if (moves.containsKey(tenant)) {
                document.setGroup(moves.get(tenant))
                        .setRoutingEpoch(MOVE_EPOCH)
                        .setSince(MOVE_EPOCH);
            }
            add(copy, "tenants/" + tenant, document);
        }
        return copy.build();
    }

    private static void add(CatalogCopy.Builder copy, String name, MessageOrBuilder document)
            throws IOException {
        copy.addDocumentsBuilder()
                .setKey("/clustor/v1/" + name)
                .setValue(
                        ByteString.copyFromUtf8(
                                JsonFormat.printer().preservingProtoFieldNames().print(document)));
    }

    private static String nodeOf(String group) {
        return group.replace('g', 'n');
    }

    private StaleCopies start() throws IOException {
        StaleCopies copies =
                new StaleCopies(
                        directory,
                        manifests,
                        () -> true,
                        new ScriptedCalls(new ClusterLife(), this::describe));
        copies.noteLog("g1", 1);
        return copies;
    }

    /// A group that lacks a tenant has the data of another owner of its name.
    private @Nullable GroupState describe(String group, Object request) {
        if (!reachable.contains(group)) {
            return null;
        }
        GroupState.Builder state = GroupState.newBuilder();
        for (int keyspace : ((DescribeGroupRequest) request).getKeyspacesList()) {
            boolean holds =
                    TENANTS.stream()
                            .anyMatch(name ->
                                    group.equals(moved.get(name))
                                            && StandaloneManifest.keyspace(name) == keyspace);
            state.addKeyspacesBuilder()
                    .setUsed(true)
                    .getResidenceBuilder()
                    .setSince(MOVE_EPOCH)
                    .setTenantId(holds ? "" : "other");
        }
        return state.build();
    }

    private static List<String> withheldBy(StaleCopies copies) {
        return TENANTS.stream()
                .filter(name ->
                        copies.withholds("g1", Keyspace.empty(StandaloneManifest.keyspace(name))))
                .toList();
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void allCopiesWaitForTheOtherGroupsAndASupersededOneIsNeverServed(long seed) throws Exception {
        restore(seed);
        StaleCopies copies = start();
        Set<String> heard = new HashSet<>();
        for (int round = 0; round < 12; round++) {
            if (random.nextInt(4) == 0) {
                copies = start();
                // Only a log without a superseded copy stays compared.
                if (!moved.isEmpty() || !heard.containsAll(OTHER_GROUPS)) {
                    heard.clear();
                }
            } else {
                reachable.clear();
                OTHER_GROUPS.stream().filter(_ -> random.nextBoolean()).forEach(reachable::add);
                heard.addAll(reachable);
                copies.round();
            }

            assertThat(withheldBy(copies))
                    .as("with the moves %s, after hearing from %s", moved, heard)
                    .containsExactlyElementsOf(
                            heard.containsAll(OTHER_GROUPS) ? moved.keySet() : TENANTS);
        }
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void aRivalCatalogSpeaksForItsGroupAndSuspendsOnlyIfItIsNewer(long seed) throws Exception {
        restore(seed);
        boolean newer = random.nextBoolean();
        CatalogCopy rival = catalog(moved, newer ? Map.of("a", 9L) : Map.of("a", 2L, "b", 9L));
        StaleCopies copies = start();

        for (String group : OTHER_GROUPS) {
            assertThat(withheldBy(copies)).isEqualTo(TENANTS);
            manifests.noteRival(nodeOf(group), rival);
            copies.round();
        }

        assertThat(withheldBy(copies)).containsExactlyElementsOf(moved.keySet());
        assertThat(TENANTS)
                .filteredOn(name -> !manifests.current().tenants().get(name).service().active())
                .containsExactlyElementsOf(newer ? moved.keySet() : Set.of());
    }

    @Test
    void aRivalIsForgottenUnlessItsNodeRepeatsIt() throws IOException {
        RivalCopies rivals = new RivalCopies();
        CatalogCopy copy = catalog(Map.of(), Map.of());
        CatalogDocuments documents = CatalogDocuments.empty("g1");
        rivals.note(new RivalCopies.Rival("n2", copy, documents, 0));
        rivals.note(new RivalCopies.Rival("n3", copy, documents, 0));
        rivals.note(new RivalCopies.Rival("n3", copy, documents, TimeUnit.SECONDS.toNanos(10)));

        rivals.expire(TimeUnit.SECONDS.toNanos(20));

        assertThat(rivals.all()).extracting(RivalCopies.Rival::nodeId).containsExactly("n3");
    }
}
