package io.lattice.it.disks;

import static org.assertj.core.api.Assertions.assertThat;

import io.lattice.it.cluster.Await;
import io.lattice.it.cluster.Command;
import io.lattice.it.cluster.EtcdKind;
import io.lattice.it.cluster.ServerKind;
import io.lattice.it.cluster.ServerProcess;
import io.lattice.it.cluster.TestCluster;
import io.lattice.proto.admin.AdminGrpc;
import io.lattice.proto.admin.BackupStatusRequest;
import io.lattice.proto.admin.TenantBackup;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/// The scenarios of a lone node that begin with its start.
final class StartingNode {
    /// The writes that a directory or a snapshot has before the scenario.
    static final int EARLIER_WRITES = 20;

    private StartingNode() {}

    static void run(List<String> command) {
        var _ = Command.run(Victim.LIMIT, command).orThrow();
    }

    static void runLattice(Object... arguments) {
        var _ =
                Command.lattice(Victim.LIMIT, Stream.of(arguments).map(Object::toString).toList())
                        .orThrow();
    }

    /// The node starts on empty directories.
    static class FirstStart extends Scenario {
        FirstStart(Site site) {
            this(site, "");
        }

        FirstStart(Site site, String configuration) {
            super(site, 1, configuration);
        }

        @Override
        void setUp() throws IOException {}

        @Override
        void prepare() throws IOException {
            victim.wipe();
            writes.keepFirst(0);
        }

        @Override
        void begin() {
            victim.start();
        }

        @Override
        boolean advance() {
            return victim.serves();
        }

        /// The next play deletes this node's files, so the node needs no process to kill.
        @Override
        void restart() {
            victim.embedAndAwait(victim.command());
        }
    }

    /// The node starts on its own files after a kill.
    static final class Restart extends FirstStart {
        Restart(Site site) {
            super(site);
        }

        @Override
        void setUp() {
            victim.startAndAwait();
            victim.await("it has a state", () -> writes.put(writer(), EARLIER_WRITES));
            victim.kill();
            victim.startAndAwait();
        }

        @Override
        void prepare() {
            victim.kill();
        }

        @Override
        void restart() {
            victim.startAndAwait();
        }
    }

    /// `bin/etcd` starts on the directory of a killed etcd.
    static final class Takeover extends FirstStart {
        private final Path data = victim.node().directory().resolve("data");
        private final Path original = site.directory().resolve("etcd");

        Takeover(Site site) {
            super(site);
        }

        @Override
        void setUp() throws IOException {
            var layout = new ServerKind.Layout("it", List.of(victim.node()), null);
            List<String> etcd = new EtcdKind(true).command(victim.node(), layout, false);
            Path log = site.directory().resolve("etcd.log");
            try (ServerProcess _ = ServerProcess.start("etcd", etcd, Map.of(), log)) {
                Await.until(
                        "etcd has a state",
                        Victim.LIMIT,
                        () -> victim.serves() && writes.put(writer(), EARLIER_WRITES));
            }
            Files.move(data, original);
            List<String> command = Victim.lattice("etcd");
            command.addAll(etcd.subList(1, etcd.size()));
            victim.useCommand(command);
        }

        @Override
        void prepare() throws IOException {
            victim.wipe();
            writes.keepFirst(EARLIER_WRITES);
            run(List.of("cp", "-a", "--sparse=always", original.toString(), data.toString()));
        }

        @Override
        public void close() throws IOException {
            super.close();
            TestCluster.deleteTree(original);
        }
    }

    /// A new node claims a folder, and writes a base and a segment to it.
    static final class Backup extends FirstStart {
        private final Path folder = victim.node().directory().resolve("backup");
        private int saves;

        Backup(Site site) {
            super(
                    site,
                    "[backup]\nto = \"%s\"\ninterval = \"1s\"\n"
                            .formatted(site.directory().resolve("n1/backup")));
        }

        /// [FirstStart] has the other files.
        @Override
        String files() {
            return folder + "?(/*)";
        }

        @Override
        void prepare() throws IOException {
            super.prepare();
            saves = 0;
        }

        /// The first write goes into a base, and the second into a segment.
        @Override
        boolean advance() {
            if (saves < 2 && victim.serves() && (saves == 0 || isSaved()) && writes.put(writer())) {
                saves++;
            }
            return saves == 2 && isSaved();
        }

        /// The backup fails as long as it cannot read its folder, and nothing can repair that.
        @Override
        boolean endsDespiteBadSector() {
            return false;
        }

        private boolean isSaved() {
            return AdminGrpc.newBlockingStub(writer().channel())
                    .withDeadlineAfter(Writes.TIMEOUT_SECONDS, TimeUnit.SECONDS)
                    .backupStatus(BackupStatusRequest.getDefaultInstance())
                    .getTenantsList()
                    .stream()
                    .filter(tenant -> tenant.getTenant().equals("default"))
                    .anyMatch(tenant ->
                            tenant.getState() == TenantBackup.State.OK
                                    && tenant.getMark().getRevision() == tenant.getRevision());
        }

        @Override
        void afterRestart() throws IOException {
            victim.await("the backup has every write", this::isSaved);
            Path output = site.directory().resolve("restored.db");
            Files.deleteIfExists(output);

            runLattice("backup", "restore", "--from", folder, "--output", output);

            String restored = Files.readString(output, StandardCharsets.ISO_8859_1);
            assertThat(writes.acknowledged()).allMatch(restored::contains, "is in the backup");
        }
    }
}
