package io.lattice.it.adoption;

import static org.assertj.core.api.Assertions.assertThat;

import io.lattice.it.Clusters;
import io.lattice.it.cluster.Await;
import io.lattice.it.cluster.EtcdKind;
import io.lattice.it.cluster.Etcdctl;
import io.lattice.it.cluster.LatticeKind;
import io.lattice.it.cluster.ServerProcess;
import io.lattice.it.cluster.TestCluster;
import io.lattice.proto.admin.AdoptionStatus;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/// The commands of docs/move-from-etcd.md work as they are written. Each way begins with the etcd that the one
/// before it has left.
@Tag("faults")
class MovePageTest {
    @RegisterExtension static final Clusters clusters = new Clusters();

    @TempDir Path folder;

    private PageShell page;

    @Test
    void everyWayTakesTheDataAlong() throws IOException {
        page = new PageShell("move-from-etcd.md", folder);
        TestCluster etcd = clusters.plain("etcd", new EtcdKind(true), 1);
        TestCluster target = clusters.secure("target", new LatticeKind(""), 1);
        for (String file : List.of("ca.crt", "client.crt", "client.key")) {
            Files.copy(
                    Objects.requireNonNull(target.tls()).folder().resolve(file),
                    folder.resolve(file));
        }
        var _ = etcd.client(0).kv(30).put(Trial.put("k", 10).build());

        adoptAndGoBack(etcd);
        swapAndGoBack(etcd);

        page.run("", page.next("snapshot save").replace("http://old:2379", etcd.endpoints()));
        assertThat(page.run("", "lattice snapshot status etcd.db")).isNotBlank();
        page.run(
                "",
                page.next("lattice migrate")
                                .replace("http://old:2379", etcd.endpoints())
                                .replace("https://host1:2379", target.endpoints())
                        + " --once");
        assertThat(
                        new Etcdctl(target.endpoints(), target.tls())
                                .run("get", "after", "--keys-only")
                                .orThrow()
                                .out())
                .contains("after");
        page.requireAllUsed();
    }

    private void adoptAndGoBack(TestCluster etcd) throws IOException {
        TestCluster lattice =
                clusters.plain(
                        "adopting", new LatticeKind(Trial.source("prod", etcd.endpoints())), 1);
        Trial trial = new Trial(etcd, lattice, "default");
        page.run(lattice.endpoints(), page.next("adopt start"));
        trial.await("a switch is safe", AdoptionStatus::getSwitchable);
        assertThat(page.run(lattice.endpoints(), page.next("adopt status")))
                .contains("A switch is safe");
        assertThat(page.run(lattice.endpoints(), page.next("adopt switch")))
                .contains("is serving clients from revision 2 on");
        page.run(lattice.endpoints(), page.next("adopt finish"));
        var _ = lattice.client(0).kv(30).put(Trial.put("after", 10).build());

        page.run(lattice.endpoints(), page.next("snapshot save"));
        trial.restoreEtcd(folder.resolve("back.db"));

        assertThat(etcd.client(0).hashKv(0).getHash())
                .isEqualTo(lattice.client(0).hashKv(0).getHash());
        assertThat(trial.etcdctl("alarm", "list")).isEmpty();
        lattice.close();
    }

    private void swapAndGoBack(TestCluster etcd) throws IOException {
        int hash = etcd.client(0).hashKv(0).getHash();
        List<String> options =
                Trial.commandLine(etcd, 0).stream()
                        .filter(word ->
                                word.matches(
                                        "--(name|listen-.*|.*advertise-.*|initial-cluster)=.*"))
                        .toList();
        Path data = etcd.node(0).directory().resolve("data");
        Files.write(
                folder.resolve("etcd.yml"),
                Stream.concat(options.stream(), Stream.of("--data-dir=" + data))
                        .map(option -> option.substring(2).replaceFirst("=", ": "))
                        .toList());
        page.run("", page.next("check-takeover").replace("/etc/etcd/", ""));
        etcd.terminate(0);

        for (String script :
                List.of(
                        "exec \"${program[@]}\" etcd --config-file etcd.yml",
                        "exec "
                                + page.next("before-lattice")
                                        .replace("/var/lib/etcd", data.toString())
                                        .replace("…", String.join(" ", options)))) {
            try (ServerProcess server =
                    ServerProcess.start(
                            "server", page.command("", script), Map.of(), folder.resolve("log"))) {
                Await.until(
                        "the data is served",
                        Trial.LIMIT,
                        () -> etcd.client(0).hashKv(0).getHash() == hash,
                        server::logText);
                var _ = server.terminate(Trial.LIMIT);
            }
        }
        TestCluster.deleteTree(data.resolve("member"));
        Files.move(data.resolve("before-lattice/member"), data.resolve("member"));
        etcd.startAll();
    }
}
