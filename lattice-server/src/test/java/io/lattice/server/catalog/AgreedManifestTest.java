package io.lattice.server.catalog;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lattice.cp.manifest.Manifest;
import io.lattice.cp.manifest.StandaloneManifest;
import io.lattice.proto.command.ClusterMember;
import io.lattice.raft.GroupHandle;
import io.lattice.raft.TestNode;
import io.lattice.server.config.LatticeConfig;
import io.lattice.server.node.LatticeNode;
import io.lattice.server.node.PlainConfig;
import io.lattice.statemachine.keyspace.AgreedMembers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class AgreedManifestTest {
    @TempDir Path data;

    private static final Manifest.Replica FIRST = new Manifest.Replica("n1", "host1:2380");

    private static ClusterMember member(int id, String nodeId, String url) {
        return ClusterMember.newBuilder().setId(id).setNodeId(nodeId).addPeerUrls(url).build();
    }

    private static Manifest.Group group(ClusterMember... members) {
        return AgreedManifest.group(
                new AgreedMembers(List.of(members)),
                List.of(
                        new GroupHandle.Member("n1~a", "host1:2380", false),
                        new GroupHandle.Member("n2~b", "host2:2380", false)));
    }

    @Test
    void aNodeThatHasJoinedHasItsPlaceBeforeItTellsItsName() {
        assertThat(group(member(1, "n1", "http://host1:2380"), member(2, "", "http://host2:2380")))
                .isEqualTo(
                        new Manifest.Group(
                                List.of(FIRST, new Manifest.Replica("n2", "host2:2380"))));
    }

    @Test
    void aNodeThatHasJoinedIsWhereItCameFromAndNotAtAnotherOfItsMembersUrls() {
        ClusterMember added =
                member(2, "", "http://elsewhere:2380").toBuilder()
                        .addPeerUrls("http://host2:2380")
                        .build();

        assertThat(group(member(1, "n1", "http://host1:2380"), added))
                .isEqualTo(
                        new Manifest.Group(
                                List.of(FIRST, new Manifest.Replica("n2", "host2:2380"))));
    }

    /// Raft has it at its former address until it has followed.
    @Test
    void aMemberThatHasMovedIsNotTakenForTheOneThatWasAddedWhereItWas() {
        assertThat(
                        group(
                                member(1, "n1", "http://host1:2380"),
                                member(2, "n2", "http://host3:2380"),
                                member(3, "", "http://host2:2380")))
                .isEqualTo(
                        new Manifest.Group(
                                List.of(FIRST, new Manifest.Replica("n2", "host3:2380"))));
    }

    @Test
    void aRemovedNodeThatRaftStillHasIsNotTheOneThatWasAddedAtItsAddress() {
        ClusterMember added =
                member(3, "", "http://host2:2380").toBuilder().addFormer("n2~b").build();

        assertThat(group(member(1, "n1", "http://host1:2380"), added))
                .isEqualTo(new Manifest.Group(List.of(FIRST)));
    }

    @Test
    void aMemberThatWasAddedAgainWithAnotherSchemeHasNoPlace() {
        assertThat(group(member(1, "n1", "https://host1:2380"), member(2, "", "http://host1:2380")))
                .isEqualTo(new Manifest.Group(List.of(FIRST)));
    }

    private AgreedManifest open() throws Exception {
        LatticeConfig config = PlainConfig.of(data, "n1", 1, 2);
        Files.createDirectories(config.paths().dataDir());
        return AgreedManifest.open(config, TenantMapping.standalone(config).current());
    }

    private static GroupHandle.Agreement at(long index, ClusterMember... members) {
        return new GroupHandle.Agreement(new AgreedMembers(List.of(members)), index);
    }

    private static List<String> voters(AgreedManifest manifest) {
        return manifest.current().groups().get(StandaloneManifest.GROUP).voters().stream()
                .map(Manifest.Replica::nodeId)
                .toList();
    }

    /// The file is synced with each change, the state now and then.
    @Test
    void aStateThatIsOlderThanTheFileAfterAPowerCutIsPassedOverUntilItHasCaughtUp()
            throws Exception {
        ClusterMember first = member(1, "n1", "http://host1:2380");
        ClusterMember second = member(2, "n2", "http://host2:2380");
        ClusterMember third = member(3, "n3", "http://host3:2380");
        open().poll(at(100, first, second), List.of());

        AgreedManifest after = open();
        after.poll(at(99, first), List.of());

        assertThat(voters(after)).containsExactly("n1", "n2");
        assertThat(after.isAgreed()).isFalse();
        assertThat(voters(open())).as("after another start").containsExactly("n1", "n2");

        after.poll(at(101, first, second, third), List.of());

        assertThat(voters(after)).containsExactly("n1", "n2", "n3");
        assertThat(after.isAgreed()).isTrue();
    }

    @Test
    void anotherLogBeginsWithLowerEntriesAndNewerMembers() throws Exception {
        ClusterMember first = member(1, "n1", "http://host1:2380");
        ClusterMember second = member(2, "n2", "http://host2:2380");
        open().poll(at(100, first), List.of());

        AgreedManifest.beginLog(
                data.resolve("data"),
                open().current().groups().get(StandaloneManifest.GROUP),
                false);
        AgreedManifest after = open();
        after.poll(at(7, first, second), List.of());

        assertThat(voters(after)).containsExactly("n1", "n2");
    }

    @Test
    void aNodeThatIsNotAmongTheMembersStartsUntilItsRemovalIsComplete() throws Exception {
        var ports = TestNode.addresses(2);
        LatticeNode.start(
                        PlainConfig.of(data, "n1", ports.getFirst().port(), ports.getLast().port()))
                .stop();
        open().poll(at(100, member(2, "n2", "http://host2:2380")), List.of());

        AgreedManifest leaving = open();
        assertThat(voters(leaving)).containsExactly("n2");

        leaving.noteRemoved();
        assertThatThrownBy(this::open).hasMessageContaining("was removed from the cluster");
    }
}
