package io.lattice.cli.recovery;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Lists;
import com.google.common.collect.Maps;
import com.google.common.collect.Sets;
import io.lattice.cli.backup.restore.SavedCluster;
import io.lattice.cp.manifest.StandaloneManifest;
import io.lattice.proto.admin.CreateTenantRequest;
import io.lattice.proto.admin.EraseCopyRequest;
import io.lattice.proto.admin.EraseTenantResponse;
import io.lattice.proto.admin.TenantCopy;
import io.lattice.proto.admin.UpdateTenantRequest;
import io.lattice.proto.store.BackupMark;
import io.lattice.server.recovery.SavedData;
import io.lattice.server.simulation.ManualClock;
import io.lattice.server.simulation.SimulatedNode;
import io.lattice.server.time.Moments;
import io.lattice.statemachine.apply.Requests;
import io.lattice.statemachine.txn.Outcome;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.awaitility.Awaitility;
import org.jspecify.annotations.Nullable;

/// A cluster of three nodes with its backup, a standby and old images of its disks. The nodes share one real store,
/// and start again for each step. Each step checks its own effect and the [Expectations].
final class ModelSite {
    /// Numbers the writes, the certificates and the lives.
    private static final AtomicInteger COUNTER = new AtomicInteger();

    private static final String ACME = "acme";

    private final ModelMachine machine;
    private final ManualClock clock = new ManualClock();
    private final List<Moment> moments = new ArrayList<>();
    private Expectations expected = new Expectations();
    private Backup backup = new Backup(Image.EMPTY, "");

    private Disks disks = newLife(Image.EMPTY, "first");
    private @Nullable Disks oldDisks;
    private @Nullable Disks standby;
    private int nodes = 3;
    private int earlierRestores;
    private long savedSecond;

    /// What the cluster showed when it last ran.
    private Map<String, Served> served = Map.of();

    private Map<String, BackupMark> marks = Map.of();

    /// The disks of a cluster, and the steps that have made them.
    private record Disks(Image image, String life, String origin) {}

    private record Moment(long second, Map<String, Served> served) {}

    /// One state of the backup. It keeps what was read from it, which many sequences need.
    private static final class Backup {
        final Image image;
        final String origin;
        final Map<String, Restored> restores = new HashMap<>();
        @Nullable List<SavedCluster> points;
        @Nullable Disks standby;

        Backup(Image image, String origin) {
            this.image = image;
            this.origin = origin;
        }
    }

    private record Restored(ModelMachine.Result result, Image image) {}

    private interface Work {
        void on(SimulatedNode node) throws Exception;
    }

    private ModelSite(ModelMachine machine) {
        this.machine = machine;
    }

    /// Returns a site whose images and first moment precede a write, a revocation, the tenant beta and the default
    /// tenant's first key. Its second moment precedes one more write.
    static ModelSite found(ModelMachine machine) throws Exception {
        ModelSite site = new ModelSite(machine);
        site.run(node -> {
            site.create(node, ACME);
            site.write(node, ACME);
        });
        site.saveMoment();
        site.oldDisks = site.disks;
        site.run(node -> site.create(node, "beta"));
        site.revoke();
        site.write();
        site.saveMoment();
        site.write();
        site.backUp(false);
        site.expected.ended.clear();
        return site;
    }

    private void saveMoment() throws Exception {
        backUp(false);
        moments.add(new Moment(clock.epochSecond() - 1, served));
    }

    ModelSite branch() {
        ModelSite other = new ModelSite(machine);
        other.clock.advance(Duration.between(other.clock.instant(), clock.instant()));
        other.moments.addAll(moments);
        other.expected = expected.copy();
        other.backup = backup;

        other.disks = disks;
        other.oldDisks = oldDisks;
        other.standby = standby;
        other.nodes = nodes;
        other.earlierRestores = earlierRestores;
        other.savedSecond = savedSecond;
        other.served = served;
        other.marks = marks;
        return other;
    }

    /// Describes what decides the effect of a step that replaces the cluster.
    String surroundings() {
        return List.of(
                        backup.origin,
                        standby == null ? "" : standby.origin,
                        earlierRestores % 2,
                        expected.ended)
                .toString();
    }

    /// Describes the whole state. Sequences that differ only in the order of independent steps have the same.
    String state() {
        return surroundings() + cluster();
    }

    /// Describes the cluster and its backup.
    String cluster() {
        Map<String, Boolean> newest =
                Maps.transformEntries(
                        served,
                        (name, now) ->
                                now.value()
                                        .equals(
                                                expected.saved
                                                        .getOrDefault(name, Served.NONE)
                                                        .value()));
        return List.of(
                        backup.origin,
                        disks.origin,
                        nodes,
                        newest,
                        Maps.filterValues(marks, SavedData::awaitsTakeOver).keySet(),
                        expected)
                .toString();
    }

    int nodes() {
        return nodes;
    }

    boolean serves(String tenant) {
        return nodes > 1 && served.containsKey(tenant);
    }

    boolean hasStandby() {
        return standby != null;
    }

    private Disks newLife(Image image, String origin) {
        return new Disks(image, "%016x".formatted(COUNTER.incrementAndGet()), origin);
    }

    private Disks runOn(Disks chosen, Work work) throws Exception {
        clock.advance(Duration.ofSeconds(10));
        machine.mount(backup.image);
        chosen.image.putInto(machine.data);
        try (SimulatedNode node = machine.start(chosen.life, clock)) {
            work.on(node);
        }
        return new Disks(Image.of(machine.data), chosen.life, chosen.origin);
    }

    private void run(Work work) throws Exception {
        disks =
                runOn(
                        disks,
                        node -> {
                            work.on(node);
                            expected.checkAccess(node);
                            served = Served.by(node);
                            marks = new TreeMap<>();
                            node.directory
                                    .hosted()
                                    .forEach(tenant ->
                                            marks.put(
                                                    tenant.tenant().name(),
                                                    tenant.state().backup()));
                        });
    }

    private void replaceCluster(Disks next) throws Exception {
        expected.goBack();
        disks = next;
        nodes = 3;
        run(_ -> {});
    }

    void write() throws Exception {
        run(node -> served.keySet().forEach(name -> write(node, name)));
    }

    private void write(SimulatedNode node, String name) {
        String value =
                Served.by(node).get(name).value() + name + "-" + COUNTER.incrementAndGet() + " ";
        assertThat(
                        node.group.apply(
                                node.tenants
                                        .get()
                                        .named(name)
                                        .route()
                                        .command()
                                        .setPut(Requests.put(Served.KEY, value))
                                        .build()))
                .isInstanceOf(Outcome.Applied.class);
    }

    void create(String name) throws Exception {
        run(node -> create(node, name));
        assertThat(served).containsKey(name);
    }

    private void create(SimulatedNode node, String name) throws InterruptedException {
        CreateTenantRequest.Builder request = CreateTenantRequest.newBuilder().setName(name);
        if (node.tenants.get().named(name) == null) {
            // A restore keeps data that its catalog lacks.
            for (TenantCopy left : node.listing.copies(name).getCopiesList()) {
                var _ =
                        node.lifecycle.eraseCopy(
                                EraseCopyRequest.newBuilder().setName(name).setCopy(left).build());
            }
            request.getSettingsBuilder()
                    .getIdentitiesBuilder()
                    .addCertificates(issue(name, Set.of()));
            expected.ended.add(name);
        }
        var _ = node.creation.create(request.setEmpty(true).build());
    }

    private String issue(String tenant, Set<String> revoked) {
        String certificate = tenant + "-" + COUNTER.incrementAndGet();
        expected.access = expected.access.with(Set.of(certificate), revoked, false);
        return certificate;
    }

    void revoke() throws Exception {
        run(node -> {
            UpdateTenantRequest.Builder request = UpdateTenantRequest.newBuilder().setName(ACME);
            String certificate = issue(ACME, Served.by(node).get(ACME).certificates());
            request.getSettingsBuilder().getIdentitiesBuilder().addCertificates(certificate);
            var _ = node.lifecycle.update(request.build(), SimulatedNode.DEFAULT);
            assertThat(node.readableBy(certificate)).containsExactly(ACME);
        });
    }

    void close() throws Exception {
        expected.access = expected.access.with(Set.of(), Set.of(), true);
        run(node ->
                node.access.close(
                        List.of("operator"), node.caller("operator", SimulatedNode.DEFAULT)));
    }

    private static void setActive(SimulatedNode node, boolean active) throws InterruptedException {
        UpdateTenantRequest.Builder request = UpdateTenantRequest.newBuilder().setName(ACME);
        request.getSettingsBuilder().setActive(active);
        var _ = node.lifecycle.update(request.build(), SimulatedNode.DEFAULT);
    }

    void erase() throws Exception {
        run(node -> {
            setActive(node, false);
            EraseTenantResponse response = node.lifecycle.erase(ACME, SimulatedNode.DEFAULT);
            expected.replaced.add(ACME);
            expected.ended.add(ACME);
            if (!response.getBackupWarning().contains("does not know")) {
                expected.saved.remove(ACME);
            }
        });
        assertThat(served).doesNotContainKey(ACME);
        noteBackup(backup.origin + " erased in " + disks.origin);
    }

    void backUp(boolean takeOver) throws Exception {
        String origin = cluster() + takeOver;
        if (takeOver) {
            expected.replaced.add(Expectations.ALL);
            expected.entitled = true;
        } else if (!expected.entitled && disks.life.equals(oldDisks.life)) {
            expected.disputed = true;
            expected.shortened = true;
        }
        run(node -> {
            node.backUp(takeOver);
            savedSecond = clock.epochSecond();
            assertThat(
                            node.isBackedUp()
                                    || node.directory.hosted().stream()
                                            .anyMatch(tenant ->
                                                    SavedData.awaitsTakeOver(
                                                            tenant.state().backup())))
                    .as("the cluster is backed up or says why not")
                    .isTrue();
            expected.noteBackup(Served.by(node), node.isBackedUp());
        });
        if (takeOver) {
            expected.disputed &= !served.containsKey(ACME) || isNewAndEmpty(ACME);
        }
        noteBackup(origin);
    }

    /// A take-over decides nothing about a tenant that the cluster lacks. Nor does it if the name belongs to a new tenant
    /// without data, which must not hide the backup of the former one.
    private boolean isNewAndEmpty(String name) {
        return expected.ended.contains(name)
                && served.get(name).value().isEmpty()
                && marks.get(name).getTimeline().isEmpty();
    }

    void prune() throws Exception {
        machine.mount(backup.image);
        ModelMachine.Result result =
                machine.run("lattice backup prune --retention 1s --yes --from " + machine.backup);
        assertThat(result.succeeded()).as(result.text()).isTrue();
        expected.shortened |= result.text().contains("deleted");
        noteBackup(backup.origin + " pruned");
    }

    /// Whenever the backup has changed, a restore must give the newest saved writes.
    private void noteBackup(String origin) throws Exception {
        Image now = machine.saved();
        if (Sets.symmetricDifference(now.files().keySet(), backup.image.files().keySet()).stream()
                .allMatch(file -> file.startsWith("_owner/coverage"))) {
            return;
        }
        backup = new Backup(now, origin);
        List<String> choices =
                expected.disputed ? Lists.transform(points(), SavedCluster::options) : List.of("");
        List<Map<String, Served>> results = new ArrayList<>();
        for (String options : choices) {
            ModelSite other = branch();
            assertThat(other.restore(options).succeeded()).isTrue();
            results.add(other.served);
        }
        assertThat(results)
                .as("the restores of %s", expected.saved)
                .anyMatch(expected::isRestoredBy);
    }

    List<SavedCluster> points() throws IOException {
        if (backup.points == null) {
            machine.mount(backup.image);
            backup.points = machine.readBackup();
        }
        return backup.points;
    }

    void loseNode() {
        nodes--;
    }

    void forceStale() throws Exception {
        replaceCluster(forced(oldDisks, "stale", 0));
    }

    /// Starts older disks beside a share that is not mounted yet, and takes the backup over as soon as it is.
    void mountLate(boolean forced, boolean savesMeanwhile) throws Exception {
        expected.goBack();
        Disks old = forced ? forced(oldDisks, "stale", 0) : oldDisks;
        old.image.putInto(machine.data);
        machine.mount(Image.EMPTY);
        try (SimulatedNode node = machine.start(old.life, clock)) {
            if (savesMeanwhile) {
                node.backUp(false);
            }
            machine.mount(backup.image);
            node.backUp(true);
            Awaitility.await()
                    .atMost(SimulatedNode.TIMEOUT)
                    .untilAsserted(() -> expected.checkAccess(node));
        } finally {
            machine.forgetMount();
        }
    }

    void forceCurrent(long bump) throws Exception {
        Map<String, Served> before = served;
        // Only the owner may replace saved data by an import.
        expected.entitled &= !expected.replaced.contains(ACME);
        disks = forced(disks, disks.origin + " forced", bump);
        nodes = 3;
        run(_ -> {});
        assertThat(served).isEqualTo(before);
    }

    private Disks forced(Disks survivor, String origin, long bump) throws IOException {
        survivor.image.putInto(machine.data);
        SimulatedNode.force(machine.data, bump);
        return newLife(Image.of(machine.data), origin);
    }

    void rollBack() throws Exception {
        replaceCluster(new Disks(oldDisks.image, oldDisks.life, "old"));
    }

    void startEmpty() throws Exception {
        replaceCluster(newLife(Image.EMPTY, "empty"));
    }

    /// Restores the cluster, which stays as it is if the command fails.
    ModelMachine.Result restore(String options) throws Exception {
        if (!backup.restores.containsKey(options)) {
            machine.mount(backup.image);
            Image.EMPTY.putInto(machine.data);
            backup.restores.put(
                    options,
                    new Restored(
                            machine.run(
                                    "lattice backup restore --from %s --data-dir %s%s"
                                            .formatted(machine.backup, machine.data, options)),
                            Image.of(machine.data)));
        }
        Restored restored = backup.restores.get(options);
        assertThat(
                        restored.result.succeeded()
                                || expected.disputed
                                || (options.contains("--at") && expected.shortened))
                .as(restored.result.text())
                .isTrue();
        if (restored.result.succeeded()) {
            replaceCluster(newLife(restored.image, "restored" + options));
            expected.entitled = !expected.disputed;
            if (expected.disputed) {
                expected.replaced.add(Expectations.ALL);
            }
        }
        return restored.result;
    }

    /// Takes the two moments in turn, so that a second restore goes forward again.
    void restoreEarlier() throws Exception {
        Moment moment = moments.get(earlierRestores++ % 2);
        if (restore(" --at @" + moment.second).succeeded()) {
            expected.replaced.add(Expectations.ALL);
            assertThat(served.keySet()).isSubsetOf(moment.served.keySet());
            moment.served.forEach((name, then) -> {
                if (!expected.ended.contains(name) || !expected.shortened) {
                    assertThat(served)
                            .hasEntrySatisfying(
                                    name, now -> assertThat(now.value()).isEqualTo(then.value()));
                }
                if (!expected.ended.contains(name)) {
                    assertThat(served.get(name).certificates())
                            .as("the certificates of %s", name)
                            .hasSameSizeAs(then.certificates());
                }
            });
        }
    }

    /// Restores one tenant under its own name.
    void restoreTenant(boolean earlier) throws Exception {
        Moment moment = moments.getFirst();
        // Only a cluster that is backed up already may replace saved data by an import.
        expected.entitled &= marks.get(StandaloneManifest.CATALOG).getHeld();
        run(node -> {
            if (node.tenants.get().named(ACME) == null) {
                create(node, ACME);
            }
            setActive(node, false);
            for (TenantCopy old : node.listing.copies(ACME).getCopiesList()) {
                var _ =
                        node.lifecycle.eraseCopy(
                                EraseCopyRequest.newBuilder().setName(ACME).setCopy(old).build());
            }
            boolean done =
                    imports(
                            "restore --into acme" + (earlier ? " --at @" + moment.second : ""),
                            earlier);
            setActive(node, true);
            expected.replaced.add(ACME);
            if (done) {
                assertThat(Served.by(node).get(ACME))
                        .matches(now ->
                                earlier
                                        ? now.value().equals(moment.served.get(ACME).value())
                                        : expected.disputed || expected.isNewest(ACME, now));
            }
        });
    }

    private boolean imports(String command, boolean earlier) {
        ModelMachine.Result result =
                machine.run(
                        "lattice backup %s --tenant acme --former-owner --from %s"
                                .formatted(command, machine.backup));
        assertThat(
                        result.succeeded()
                                || expected.disputed
                                || !expected.saved.containsKey(ACME)
                                || (earlier && expected.shortened))
                .as(result.text())
                .isTrue();
        return result.succeeded();
    }

    /// Sets a standby up in a second cluster with the same `backup.to`, and with the tenant's saved certificates.
    void follow() throws Exception {
        if (backup.standby == null) {
            backup.standby = newStandby();
        }
        standby = backup.standby == null ? standby : backup.standby;
    }

    private @Nullable Disks newStandby() throws Exception {
        AtomicBoolean followed = new AtomicBoolean();
        Disks second =
                runOn(
                        newLife(Image.EMPTY, "standby of " + backup.origin),
                        node -> {
                            CreateTenantRequest.Builder request =
                                    CreateTenantRequest.newBuilder().setName(ACME);
                            request.getSettingsBuilder()
                                    .getIdentitiesBuilder()
                                    .addAllCertificates(
                                            expected.saved
                                                    .getOrDefault(ACME, Served.NONE)
                                                    .certificates());
                            var _ = node.creation.create(request.build());
                            followed.set(imports("follow --once", false));
                            if (followed.get()) {
                                assertThat(currentSecond(node))
                                        .as("the time up to which the standby is current")
                                        .isBetween(1L, savedSecond);
                            }
                        });
        return followed.get() ? second : null;
    }

    private static long currentSecond(SimulatedNode node) {
        return node.directory.hosted(ACME).state().residence().getCurrentSecond();
    }

    void promote() throws Exception {
        replaceCluster(
                runOn(
                        standby,
                        node -> {
                            String age = Moments.format(currentSecond(node));
                            assertThat(machine.run("lattice tenant promote acme --force").text())
                                    .contains("is promoted", age);
                        }));
        standby = null;
        expected.ended.add(ACME);
        assertThat(served).containsKey(ACME);
    }
}
