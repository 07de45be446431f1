package io.lattice.server.etcdflags;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lattice.raft.EveryBit;
import io.lattice.server.config.InitialState;
import io.lattice.server.config.LatticeConfig;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// What a member's data say about it and the others, and what is left to the options then.
class InitialMembersTest {
    @TempDir Path directory;

    private EtcdCommandLine.Start start(String... arguments) throws OptionException {
        return (EtcdCommandLine.Start)
                EtcdCommandLine.read(List.of(arguments), Map.of(), directory);
    }

    /// Whose data they are is checked at the start, by the name.
    @Test
    void amongOthersAMemberGoesByTheNameThatItIsGivenAndAloneByThatOfItsData()
            throws OptionException, IOException {
        Path data = Files.createDirectories(directory.resolve("m.etcd/data"));
        Files.writeString(data.resolve("IDENTITY"), "raft_id=m1~0a0b0c0d\n");

        LatticeConfig.Cluster among =
                start(
                                "--data-dir=m.etcd",
                                "--name=m2",
                                "--initial-advertise-peer-urls=http://127.0.0.1:2",
                                "--initial-cluster=m1=http://127.0.0.1:1,m2=http://127.0.0.1:2")
                        .config()
                        .cluster();
        LatticeConfig.Cluster alone = start("--data-dir=m.etcd", "--name=m2").config().cluster();

        assertThat(among.nodeId()).isEqualTo("m2");
        assertThat(among.peers()).hasToString("[m1=http://127.0.0.1:1, m2=http://127.0.0.1:2]");
        assertThat(alone.nodeId()).isEqualTo("m1");
    }

    /// etcd asks only a member without data who the others are.
    @Test
    void withDataWhatTheyBeganWithCounts() throws OptionException, IOException {
        Path folder = Files.createDirectories(directory.resolve("m.etcd"));
        begun(folder, "m1", "m1=http://127.0.0.1:1\nm2=http://127.0.0.1:2\n");

        EtcdCommandLine.Start start =
                start(
                        "--data-dir=m.etcd",
                        "--name=m1",
                        "--initial-cluster=m2=http://127.0.0.1:2",
                        "--initial-cluster-token=other");

        LatticeConfig.Cluster cluster = start.config().cluster();
        assertThat(cluster.name()).isEqualTo("first");
        assertThat(cluster.peers()).hasToString("[m1=http://127.0.0.1:1, m2=http://127.0.0.1:2]");
        assertThat(start.notices())
                .anyMatch(notice -> notice.startsWith("--initial-cluster is ignored"))
                .anyMatch(notice -> notice.startsWith("--initial-cluster-token other is ignored"));
    }

    @Test
    void aLoneMemberWithDataMayBeToldThatItsClusterExists() throws OptionException, IOException {
        Path folder = Files.createDirectories(directory.resolve("m.etcd"));
        begun(folder, "m1", "m1=http://127.0.0.1:1\n");

        LatticeConfig.Cluster cluster =
                start("--data-dir=m.etcd", "--name=m1", "--initial-cluster-state=existing")
                        .config()
                        .cluster();

        assertThat(cluster.initialState()).isEqualTo(InitialState.MAJORITY);
        assertThat(cluster.name()).isEqualTo("first");
    }

    @Test
    void theSavedMembersAndTokenGainChecksums() throws Exception {
        Path folder = Files.createDirectories(directory.resolve("m.etcd"));
        begun(folder, "m1", "m1=http://127.0.0.1:1\nm2=http://127.0.0.1:2\n");
        InitialMembers before = InitialMembers.kept(folder, Optional.empty());

        before.keep("first");

        InitialMembers after = InitialMembers.kept(folder, Optional.empty());
        assertThat(after.members()).isEqualTo(before.members());
        assertThat(after.token()).isEqualTo("first");
        for (String name : List.of(InitialMembers.MEMBERS, InitialMembers.TOKEN)) {
            EveryBit.assertEachIsRefused(
                    folder.resolve(name), () -> InitialMembers.kept(folder, Optional.empty()));
        }
    }

    @Test
    void theNoteOfAnEarlierVersionIsNoDatabaseAndBecomesADirectory() throws Exception {
        Path database = Files.createDirectories(directory.resolve("member/snap")).resolve("db");
        Files.writeString(
                database,
                "This is not an etcd database, and a copy of it is not a backup.\nThis member runs Lattice");
        EveryBit.forEach(
                database,
                bit -> assertThat(DataFolder.isOfEtcd(directory)).as("bit %d", bit).isFalse());

        DataFolder.mark(directory);

        assertThat(database).isDirectory();
        assertThat(DataFolder.isOfEtcd(directory)).isFalse();
    }

    @Test
    void aDatabaseThatIsCopiedIntoTheDirectoryIsNotIgnored() throws Exception {
        DataFolder.mark(directory);

        Files.write(directory.resolve("member/snap/db/snapshot.db"), new byte[4096]);

        assertThat(DataFolder.isOfEtcd(directory)).isTrue();
    }

    private static void begun(Path folder, String name, String members) throws IOException {
        Path data = Files.createDirectories(folder.resolve("data"));
        Files.writeString(data.resolve("IDENTITY"), "raft_id=%s~0a0b0c0d\n".formatted(name));
        Files.writeString(folder.resolve("initial-cluster"), members);
        Files.writeString(folder.resolve("initial-cluster-token"), "first");
    }

    /// As etcd's instructions for a cluster that is lost have it: only `restore` is told who the members are.
    @Test
    void restoredDataSayWhoTheMembersAre() throws OptionException, IOException {
        Path restored = Files.createDirectories(directory.resolve("m1.etcd/restored"));
        InitialMembers.leave(
                restored, List.of("m1=http://127.0.0.1:1", "m2=http://127.0.0.1:2"), "again");

        String[] options = {
            "--name=m1",
            "--initial-cluster-state=existing",
            "--initial-cluster=m1=http://127.0.0.1:1",
            "--initial-cluster-token=other"
        };

        LatticeConfig.Cluster first = start(options).config().cluster();
        assertThatThrownBy(() -> start("--data-dir=m1.etcd", "--name=m3"))
                .hasMessageContaining("--name m3 is not one of the members");
        // It dies before its cluster is there.
        InitialMembers.takeRestored(directory.resolve("m1.etcd"));
        Path data = directory.resolve("m1.etcd/member/data");
        Files.writeString(data.resolve("IDENTITY"), "raft_id=m1~0a0b0c0d\n");
        LatticeConfig.Cluster second = start(options).config().cluster();

        assertThat(List.of(first, second))
                .allSatisfy(cluster -> {
                    assertThat(cluster.peers())
                            .hasToString("[m1=http://127.0.0.1:1, m2=http://127.0.0.1:2]");
                    assertThat(cluster.name()).isEqualTo("again");
                    assertThat(cluster.initialState()).isEqualTo(InitialState.MAJORITY);
                });
        assertThat(start("--data-dir=m1.etcd", "--name=m3").config().cluster().nodeId())
                .isEqualTo("m1");
    }

    /// Who lost its data, or has none yet, isn't taken for one that may begin alone.
    @ParameterizedTest
    @ValueSource(strings = {"emptied", "joining"})
    void withoutDataOfAClusterTheOptionsCount(String member) throws IOException {
        Path data = Files.createDirectories(directory.resolve("m.etcd/data"));
        if (member.equals("emptied")) {
            Files.writeString(directory.resolve("m.etcd/initial-cluster"), "m1=http://127.0.0.1:1");
        } else {
            Files.writeString(data.resolve("IDENTITY"), "raft_id=m1~0a0b0c0d\n");
        }

        assertThatThrownBy(() ->
                        start("--data-dir=m.etcd", "--name=m1", "--initial-cluster-state=existing"))
                .hasMessageContaining(
                        "\"existing\" cluster, because --initial-cluster lists no other nodes");
    }
}
