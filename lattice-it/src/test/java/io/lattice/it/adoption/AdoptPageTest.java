package io.lattice.it.adoption;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.lattice.it.Clusters;
import io.lattice.it.Needs;
import io.lattice.it.cluster.EtcdKind;
import io.lattice.it.cluster.LatticeKind;
import io.lattice.it.cluster.TestCertificates;
import io.lattice.it.cluster.TestCluster;
import io.lattice.proto.admin.AdoptionStatus;
import io.lattice.proto.etcdserverpb.KVGrpc;
import io.lattice.proto.etcdserverpb.RangeRequest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Objects;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/// The commands of docs/adopt.md work as they are written.
@Tag(Needs.GO)
@Tag("faults")
class AdoptPageTest {
    @RegisterExtension static final Clusters clusters = new Clusters();

    @TempDir Path folder;

    private PageShell page;

    @Test
    void anEtcdIsFollowedInspectedAndRestoredToASecond() throws IOException {
        page = new PageShell("adopt.md", folder);
        TestCluster etcd = clusters.secure("page-etcd", new EtcdKind(true), 1);
        TestCertificates tls = Objects.requireNonNull(etcd.tls());
        Files.writeString(tls.folder().resolve("password"), "secret\n");
        String source =
                next("[sources.prod]")
                        .replaceFirst("https://etcd1.*2379", etcd.endpoints())
                        .replace("/etc/lattice/etcd", tls.folder().toString());
        Trial trial =
                new Trial(
                        etcd,
                        clusters.secure(
                                "page",
                                new LatticeKind(
                                        source
                                                + "\n"
                                                + LatticeKind.CLOSED
                                                + Trial.backup(
                                                        Files.createDirectory(
                                                                folder.resolve("backup")))),
                                1),
                        "trial");
        trial.etcdctl("put", "/config/flags", "first");

        shell(trial, next("adopt start"));
        trial.await("the copy is verified", AdoptionStatus::getVerified);
        assertThat(trial.run("adopt", "start", "prod", "--json").orThrow().out())
                .contains("\"FOLLOWING\"");
        assertThat(shell(trial, next("adopt status") + " || test $? = 1"))
                .contains("equal at revision 2", "verified");
        trial.awaitSaved(_ -> true);
        etcd.client(0).grantWithKeys(7, 3_600, "leased", 1);
        trial.etcdctl("put", "/config/flags", "second");
        trial.await("the change is copied", status -> status.getRevision() == 4);
        Instant then = timeWithoutLag(trial);
        int hash = etcd.client(0).hashKv(0).getHash();
        trial.etcdctl("put", "/config/flags", "mistake");
        trial.await("the mistake is copied", status -> status.getRevision() == 5);
        trial.awaitSaved(_ -> true);

        assertThat(shell(trial, next("lattice du"))).contains("config", "second", "mistake");
        Objects.requireNonNull(trial.lattice().tls()).issueWithoutUser("trial", "trial-client");
        var copy = KVGrpc.newBlockingStub(trial.lattice().client(0, "trial").channel());
        var read = RangeRequest.newBuilder().setKey(ByteString.copyFromUtf8("/config/flags"));
        assertThat(copy.range(read.build()).getKvs(0).getValue().toStringUtf8())
                .isEqualTo("mistake");
        assertThat(shell(trial, "! lattice tenant promote trial 2>&1"))
                .contains("a copy of a running etcd");

        shell(
                trial,
                next("--output etcd.db")
                        .replace("/mnt/backup", "backup")
                        .replace("14:05", then.toString()));
        trial.restoreEtcd(folder.resolve("etcd.db"));
        assertThat(etcd.client(0).hashKv(0).getHash()).isEqualTo(hash);
        assertThat(trial.etcdctl("lease", "timetolive", "7")).contains("TTL(3600s)");
        trial.awaitProblem("etcd was restored");

        assertThatThrownBy(() -> copy.range(read.build()))
                .hasMessageContaining("a copy of a running etcd");
        assertThat(copy.range(read.setSerializable(true).build()).getCount()).isEqualTo(1);
        shell(trial, "echo y | " + next("adopt cancel") + " --force");
        assertThatThrownBy(() -> copy.range(read.build())).hasMessageContaining("was deleted");
        shell(trial, next("adopt finish"));
        assertThat(copy.put(Trial.put("k", 1).build()).getHeader().getRevision()).isEqualTo(2);
        trial.awaitSaved(mark -> mark.getRevision() == 2);
        page.requireAllUsed();
    }

    /// Returns a second that no later period of lag can cover.
    private static Instant timeWithoutLag(Trial trial) {
        trial.awaitSaved(mark ->
                mark.getSetbacksList().stream()
                        .allMatch(
                                period -> period.getLastSecond() < Instant.now().getEpochSecond()));
        Instant time = Trial.nextSecond();
        trial.await(
                "the copy is current",
                status ->
                        status.getAdoption().getReport().getCurrentSecond()
                                >= time.getEpochSecond());
        return time;
    }

    private String next(String words) {
        return page.next(words);
    }

    private String shell(Trial trial, String script) {
        TestCertificates tls = Objects.requireNonNull(trial.lattice().tls());
        String variables =
                "export ETCDCTL_CACERT=%s ETCDCTL_CERT=%s ETCDCTL_KEY=%s\n"
                        .formatted(tls.ca(), tls.clientCertificate(), tls.clientKey());
        return page.run(trial.lattice().endpoints(), variables + script);
    }
}
