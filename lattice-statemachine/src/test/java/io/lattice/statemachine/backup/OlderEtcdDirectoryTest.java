package io.lattice.statemachine.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.tuple;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.TreeMap;
import java.util.zip.ZipEntry;
import java.util.zip.ZipInputStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Reads directories that older versions of etcd have written.
class OlderEtcdDirectoryTest {
    @TempDir Path member;

    /// Reads the directory of a killed etcd 3.5.16, which ran with `--snapshot-count=8`. The member n2
    /// was added as a learner and promoted before the last snapshot, and n3 was added as a learner
    /// after it. That version's database lists both as learners.
    @Test
    void theMembersComeFromTheV2StoreAndTheLogAfterIt() throws IOException {
        EtcdDirectory etcd = read("etcd-3.5.16-member.zip");

        assertThat(etcd.members())
                .extracting(EtcdMember::name, EtcdMember::learner)
                .containsExactlyInAnyOrder(
                        tuple("n1", false), tuple("n2", false), tuple("n3", true));
        assertThat(etcd.self().orElseThrow().name()).isEqualTo("n1");
        assertThat(etcd.clusterId()).isEqualTo(0x294587e5cf74c773L);
    }

    /// After its last put, this etcd 3.4.23 compacted, deleted nothing, refused an existing user, granted
    /// two leases and revoked one. It was stopped cleanly, but its database's position precedes all that.
    @Test
    void entriesThatEtcd34HasNotRecordedAsAppliedAreRepeated() throws IOException {
        assertThat(convert("etcd-3.4.23-stopped.zip").variant().getLeaseTtlsList())
                .containsExactly(600L);
    }

    /// This etcd 3.4.23 refused a put because its lease did not exist, and then granted that lease.
    @Test
    void aWriteThatEtcd34MayHaveRefusedIsNotMade() {
        assertThatThrownBy(() -> convert("etcd-3.4.23-refused.zip"))
                .hasMessageContaining("does not record exactly");
    }

    private EtcdConversion.Converted convert(String archive) throws IOException {
        EtcdDirectory etcd = read(archive);
        return new EtcdConversion(etcd, 1, 2, 2, _ -> new TreeMap<>())
                .run(member.resolve("store"), etcd.end(), List.of());
    }

    private EtcdDirectory read(String archive) throws IOException {
        try (ZipInputStream zip = new ZipInputStream(getClass().getResourceAsStream(archive))) {
            for (ZipEntry entry = zip.getNextEntry(); entry != null; entry = zip.getNextEntry()) {
                Files.createDirectories(member.resolve(entry.getName()).getParent());
                Files.copy(zip, member.resolve(entry.getName()));
            }
        }

        return EtcdDirectory.read(member.resolve("snap/db"), member.resolve("wal"));
    }
}
