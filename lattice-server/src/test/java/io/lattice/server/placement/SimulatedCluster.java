package io.lattice.server.placement;

import static io.lattice.statemachine.apply.Requests.put;
import static io.lattice.statemachine.apply.Requests.range;
import static org.assertj.core.api.Assertions.assertThat;

import io.lattice.cp.document.DocumentDraft;
import io.lattice.cp.document.ManifestDocuments;
import io.lattice.cp.manifest.Manifest;
import io.lattice.cp.manifest.StandaloneManifest;
import io.lattice.gateway.admission.Administration;
import io.lattice.gateway.admission.NodeIdentities;
import io.lattice.gateway.admission.Tenants;
import io.lattice.gateway.groups.Blocking;
import io.lattice.proto.admin.CreateTenantRequest;
import io.lattice.proto.admin.EraseCopyRequest;
import io.lattice.proto.admin.EraseTenantResponse;
import io.lattice.proto.admin.TenantCopies;
import io.lattice.proto.admin.TenantCopy;
import io.lattice.proto.admin.TenantStatus;
import io.lattice.proto.admin.UpdateTenantRequest;
import io.lattice.proto.command.Command;
import io.lattice.proto.command.ResidenceStep;
import io.lattice.proto.manifest.GroupDocument;
import io.lattice.proto.manifest.NodeDocument;
import io.lattice.proto.manifest.TenantDocument;
import io.lattice.proto.peer.KeyspaceState;
import io.lattice.proto.store.Move;
import io.lattice.proto.store.Residence;
import io.lattice.server.backup.shipping.TenantFolders;
import io.lattice.server.catalog.SeenNames;
import io.lattice.server.simulation.LossyNetwork;
import io.lattice.statemachine.apply.StoreDriver;
import io.lattice.statemachine.move.Mover;
import io.lattice.statemachine.txn.Outcome;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// The parts of placement on a [MemoryCatalog] and [StoreGroups], and the commands for one tenant. Each group begins on the
/// nodes n1 and n2, and n3 is spare. Nothing happens in the background; see [#runLeaders].
final class SimulatedCluster {
    private static final String DEFAULT = StandaloneManifest.FIRST_TENANT;
    private static final int POLLS_MAX = 10;

    final LossyNetwork network = new LossyNetwork();
    final String tenant;
    final StoreGroups groups;
    final MoveRequests moves;
    final NodeChanges nodes;

    private final int keyspace;
    private final MemoryCatalog stored;
    private final ClusterCatalog catalog;
    private final TenantLifecycle lifecycle;
    private boolean erasureRecorded;
    private int requests;

    /// Creates a cluster on stores that have never had the tenant.
    SimulatedCluster(Path directory, Map<String, StoreDriver> stores, String tenant)
            throws IOException {
        this.tenant = tenant;
        this.keyspace = StandaloneManifest.keyspace(tenant);
        SeenNames names = new SeenNames(directory, DEFAULT);
        this.stored = new MemoryCatalog(network, names, firstDocuments(stores.keySet()));
        this.groups = new StoreGroups(network, stores);
        Tenants tenants = new Tenants(manifest(), DEFAULT);
        NodeIdentities identities = new NodeIdentities(() -> tenants, Administration.DEFAULT, null);
        this.catalog =
                new ClusterCatalog(
                        stored, groups, new AccessEdits(() -> tenants, identities, DEFAULT), names);
        this.lifecycle =
                new TenantLifecycle(catalog, groups, (_, _) -> erasureRecorded = true, DEFAULT);
        this.moves = new MoveRequests(catalog, groups);
        this.nodes = new NodeChanges(catalog, groups);
        groups.follow(manifest());
    }

    private static ManifestDocuments firstDocuments(Set<String> groups) {
        DocumentDraft draft = new DocumentDraft(Set.of());
        GroupDocument.Builder group = GroupDocument.newBuilder();
        for (String node : List.of("n1", "n2")) {
            group.addReplicasBuilder().setNodeId(node).setRaftAddress(node + ":2380");
        }
        groups.forEach(name -> draft.groups().put(name, group.build()));
        draft.nodes().put("n3", NodeDocument.newBuilder().setRaftAddress("n3:2380").build());
        draft.tenants()
                .put(
                        DEFAULT,
                        TenantDocument.newBuilder().setGroup("g1").setRoutingEpoch(1).build());
        return ClusterCatalog.validated(draft);
    }

    Manifest manifest() {
        return stored.current().manifest();
    }

    /// Returns the tenant's document, or an empty one.
    TenantDocument document() {
        return stored.current()
                .draft()
                .tenants()
                .getOrDefault(tenant, TenantDocument.getDefaultInstance());
    }

    /// Replaces or deletes the tenant's document, as a catalog does that goes back in time.
    void setDocument(@Nullable TenantDocument document) throws InterruptedException {
        var _ = catalog.store((draft, _) -> draft.tenants().compute(tenant, (_, _) -> document));
    }

    TenantStatus show() throws InterruptedException {
        return new TenantListing(catalog).show(tenant);
    }

    /// Creates the tenant, as a new run of the command unless the request has an id.
    void create(CreateTenantRequest.Builder request) throws InterruptedException {
        if (request.getRequestId().isEmpty()) {
            request.setRequestId("run " + ++requests);
        }
        var _ =
                new TenantCreation(catalog, groups, TenantFolders.NONE)
                        .create(request.setName(tenant).build());
    }

    /// Creates the tenant in g2, with one key.
    void createWithKey() throws InterruptedException {
        create(CreateTenantRequest.newBuilder().setGroup("g2"));
        assertThat(putKey()).isInstanceOf(Outcome.Applied.class);
    }

    private Outcome putKey() {
        return groups.driver(document().getGroup())
                .apply(
                        Command.newBuilder()
                                .setKeyspace(keyspace)
                                .setRoutingEpoch(document().getRoutingEpoch())
                                .setPut(put("key", "value"))
                                .build());
    }

    void setActive(boolean active) throws InterruptedException {
        UpdateTenantRequest.Builder request = UpdateTenantRequest.newBuilder().setName(tenant);
        request.getSettingsBuilder().setActive(active);
        var _ = lifecycle.update(request.build(), DEFAULT);
    }

    /// Erases the tenant. The command's warning about unchecked groups counts as a failure.
    void erase() throws InterruptedException {
        EraseTenantResponse response;
        do {
            response = lifecycle.erase(tenant, DEFAULT);
        } while (!response.getDone());
        if (response.getUncheckedGroupsCount() > 0) {
            throw LossyNetwork.silence(response.getUncheckedGroups(0));
        }
    }

    void eraseDataIn(String group) throws InterruptedException {
        TenantCopies found = new TenantListing(catalog).copies(tenant);
        if (!found.getCheckedGroupsList().contains(group)) {
            throw LossyNetwork.silence(group);
        }
        for (TenantCopy copy : found.getCopiesList()) {
            if (copy.getGroup().equals(group)) {
                var _ =
                        lifecycle.eraseCopy(
                                EraseCopyRequest.newBuilder()
                                        .setName(tenant)
                                        .setCopy(copy)
                                        .build());
            }
        }
    }

    void moveTo(String target) throws IOException, InterruptedException {
        var _ = moves.start(tenant, target);
        poll(() -> show().getDocument().getMoveTo());
    }

    /// Begins a move, and leaves it while the tenant is frozen.
    void freezeForMoveTo(String target) throws InterruptedException {
        TenantDocument moving = moves.start(tenant, target).getDocument();
        ResidenceStep.Builder step = ResidenceStep.newBuilder().setEpoch(moving.getMoveEpoch());
        step.getBeginBuilder().setTarget(target);
        Residence begun = catalog.step(tenant, moving.getGroup(), step.build());
        step.setTurn(begun.getMove().getTurn())
                .setFreeze(ResidenceStep.Freeze.getDefaultInstance());
        var _ = catalog.step(tenant, moving.getGroup(), step.build());
    }

    /// Repeats a call until it waits for nothing, and runs the leaders in between.
    void poll(Blocking.Work<String> waitingFor) throws IOException, InterruptedException {
        for (int polls = 0; !waitingFor.run().isEmpty(); polls++) {
            assertThat(polls).as("polls of one command").isLessThan(POLLS_MAX);
            runLeaders();
        }
    }

    /// Does the work of the groups' leaders: it changes the voters, and continues the tenant's move.
    void runLeaders() throws IOException, InterruptedException {
        groups.follow(manifest());
        for (String group : groups.names()) {
            Residence residence = groups.state(group, keyspace).getResidence();
            Move move = residence.getMove();
            TenantDocument document = document();
            if (move.getRunning()
                    || (residence.getLeftovers() && move.getEpoch() == residence.getSince())) {
                runMover(group, move.getTarget(), move.getEpoch());
            } else if (document.getGroup().equals(group) && !document.getMoveTo().isEmpty()) {
                runMover(group, document.getMoveTo(), document.getMoveEpoch());
            }
        }
    }

    private void runMover(String source, String target, long epoch)
            throws IOException, InterruptedException {
        new Mover(groups.between(source, target, keyspace), keyspace, epoch, target, () -> 0)
                .run(new MoveResults(catalog, keyspace, epoch));
    }

    /// Checks that one group serves the tenant with a number of keys, and that no other has its data.
    void assertServed(String group, int keys) throws InterruptedException {
        TenantStatus status = show();
        assertThat(status.getProblem().getText()).isEmpty();
        assertThat(status.getState()).isEqualTo(TenantStatus.State.SERVING);
        assertThat(status.getDocument().getGroup()).isEqualTo(group);
        Residence residence = groups.state(group, keyspace).getResidence();
        assertThat(residence.getState()).isEqualTo(Residence.State.SERVING);
        assertThat(residence.getMove().getRunning()).isFalse();
        assertThat(
                        groups.driver(group)
                                .read(query -> query.range(keyspace, range("\0", "\0")))
                                .getCount())
                .isEqualTo(keys);
        assertThat(holders()).isSubsetOf(group);
    }

    void assertErased() {
        assertThat(manifest().tenants()).doesNotContainKey(tenant);
        assertThat(holders()).isEmpty();
        assertThat(erasureRecorded).as("the backup knows of the erasure").isTrue();
    }

    /// Returns the groups that store data under the tenant's name.
    List<String> holders() {
        return groups.names().stream()
                .filter(group -> {
                    KeyspaceState state = groups.state(group, keyspace);
                    return state.getUsed() || state.getResidence().getLeftovers();
                })
                .toList();
    }
}
