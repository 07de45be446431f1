package io.lattice.it.disks;

import io.lattice.it.cluster.Tools;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// The scenarios in which an operator restores a node's data, repeats that until it succeeds, and
/// starts the node.
abstract class RestoredNode extends StartingNode.FirstStart {
    final Path data = victim.node().directory().resolve("data");
    private final Path restored = site.directory().resolve("restored");
    private int saved;

    RestoredNode(Site site) {
        super(site);
    }

    /// Starts the node, has it [take writes][#write], and saves them.
    abstract void save() throws IOException;

    /// Returns the arguments of the command that restores the data.
    abstract Object[] restore();

    void write() {
        victim.startAndAwait();
        victim.await("it has a state", () -> writes.put(writer(), StartingNode.EARLIER_WRITES));
    }

    @Override
    void setUp() throws IOException {
        save();
        saved = writes.acknowledged().size();
        String arguments =
                Stream.of(restore()).map("'%s'"::formatted).collect(Collectors.joining(" "));
        String script =
                "\"$@\" %s && : >'%s' && exec \"$@\" start --config '%s'"
                        .formatted(arguments, restored, victim.node().config());
        List<String> command = new ArrayList<>(List.of("sh", "-c", script, "restore"));
        command.addAll(Victim.lattice());
        victim.useCommand(command);
    }

    @Override
    void prepare() throws IOException {
        victim.wipe();
        writes.keepFirst(saved);
        Files.deleteIfExists(restored);
    }

    @Override
    void restart() {
        if (Files.notExists(restored)) {
            StartingNode.runLattice(restore());
        }
        victim.embedAndAwait(Victim.lattice("start", "--config", victim.node().config()));
    }

    /// The data comes from `etcdctl snapshot save`.
    static final class FromSnapshot extends RestoredNode {
        private final Path snapshot = victim.node().directory().resolve("snapshot.db");

        FromSnapshot(Site site) {
            super(site);
        }

        @Override
        void save() {
            write();
            String etcdctl = Tools.pinned("etcdctl").toString();
            String endpoint = "--endpoints=" + cluster.clientUrl(0);
            StartingNode.run(List.of(etcdctl, endpoint, "snapshot", "save", snapshot.toString()));
        }

        @Override
        Object[] restore() {
            return new Object[] {"snapshot", "restore", snapshot, "--data-dir", data};
        }
    }

    /// The data comes from a backup with a base and a segment.
    static final class FromBackup extends RestoredNode {
        private final Path original = site.directory().resolve("backup");
        private final Path folder = victim.node().directory().resolve("backup");

        FromBackup(Site site) {
            super(site);
        }

        @Override
        void save() throws IOException {
            Path config = victim.node().config();
            String plain = Files.readString(config);
            Files.writeString(config, plain + "[backup]\nto = \"%s\"\n".formatted(original));
            write();
            String endpoint = "--endpoints=" + cluster.clientUrl(0);
            StartingNode.runLattice("backup", "now", endpoint);
            victim.await("it has a write after the base", () -> writes.put(writer()));
            victim.process().terminate(Victim.LIMIT);
            Files.writeString(config, plain);
        }

        @Override
        Object[] restore() {
            return new Object[] {"backup", "restore", "--from", folder, "--data-dir", data};
        }

        /// [FromSnapshot] has the files of the start after the restore.
        @Override
        String files() {
            return victim.node().directory() + "/@(backup*|data|data/restor*|data/NAMES*)";
        }

        @Override
        void prepare() throws IOException {
            super.prepare();
            StartingNode.run(List.of("cp", "-a", original.toString(), folder.toString()));
        }
    }
}
