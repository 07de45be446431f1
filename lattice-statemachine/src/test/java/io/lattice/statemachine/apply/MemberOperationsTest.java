package io.lattice.statemachine.apply;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lattice.proto.command.ChangeMembers;
import io.lattice.proto.command.ClusterMember;
import io.lattice.proto.command.ClusterMembers;
import io.lattice.proto.command.Command;
import io.lattice.proto.command.PublishMember;
import io.lattice.proto.command.RaiseLevel;
import io.lattice.statemachine.keyspace.AgreedMembers;
import io.lattice.statemachine.keyspace.FeatureLevel;
import io.lattice.statemachine.mvcc.ReadView;
import io.lattice.statemachine.storage.Family;
import io.lattice.statemachine.storage.KeyCodec;
import io.lattice.statemachine.txn.Outcome;
import io.lattice.statemachine.txn.Refusal;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class MemberOperationsTest {
    private static final ClusterMember FIRST = member(1, "n1", false);

    @TempDir Path root;

    private StoreDriver driver;

    @BeforeEach
    void open() {
        driver = StoreDriver.create(root);
        publish("n1");
    }

    @AfterEach
    void close() {
        driver.close();
    }

    private static ClusterMember member(int id, String nodeId, boolean learner) {
        return ClusterMember.newBuilder()
                .setId(id)
                .addPeerUrls("http://host" + id + ":2380")
                .setLearner(learner)
                .setNodeId(nodeId)
                .build();
    }

    private void publish(String nodeId) {
        driver.apply(
                Command.newBuilder()
                        .setPublishMember(
                                PublishMember.newBuilder()
                                        .setNodeId(nodeId)
                                        .setRaftAddress("host" + nodeId.substring(1) + ":2380"))
                        .build());
    }

    private void publish(String nodeId, String raftId, String address) {
        driver.apply(
                Command.newBuilder()
                        .setPublishMember(
                                PublishMember.newBuilder()
                                        .setNodeId(nodeId)
                                        .setRaftId(raftId)
                                        .setRaftAddress(address))
                        .build());
    }

    private Outcome change(ChangeMembers.Builder change) {
        return driver.apply(
                Command.newBuilder().setChangeMembers(change.addFounding(FIRST)).build());
    }

    private Outcome add(int id, boolean learner) {
        return change(ChangeMembers.newBuilder().setAdd(member(id, "", learner)));
    }

    private Outcome remove(int id) {
        return change(ChangeMembers.newBuilder().setRemove(id));
    }

    private Outcome promote(int id) {
        return change(ChangeMembers.newBuilder().setPromote(id));
    }

    private void update(ClusterMember.Builder member) {
        assertThat(change(ChangeMembers.newBuilder().setUpdate(member)))
                .isInstanceOf(Outcome.Applied.class);
    }

    private AgreedMembers agreed() {
        try (ReadView view = driver.store().view()) {
            return view.agreedMembers();
        }
    }

    private static Outcome refused(Refusal refusal) {
        return new Outcome.Refused(refusal);
    }

    @Test
    void nothingIsAgreedBeforeTheFirstChange() {
        assertThat(remove(2)).isEqualTo(refused(Refusal.MEMBER_NOT_FOUND));

        assertThat(agreed().isEmpty()).isTrue();
    }

    @Test
    void aMemberThatWasAddedGetsTheNodeThatComesAtItsAddress() {
        Outcome added = add(2, false);
        assertThat(((Outcome.Applied) added).response())
                .isEqualTo(
                        ClusterMembers.newBuilder()
                                .addMembers(FIRST)
                                .addMembers(member(2, "", false))
                                .build());

        publish("n2");
        driver.restart();

        assertThat(agreed().all()).containsExactly(FIRST, member(2, "n2", false));
    }

    /// It would go by the configurations again.
    @Test
    void theFirstVersionOfLatticeDoesNotOpenAStoreWithChangedMembers() {
        assertThat(format()).isEqualTo(new byte[] {0, 0, 0, 1});

        add(2, false);

        assertThat(format()).isEqualTo(new byte[] {0, 0, 0, 2});
    }

    private byte[] format() {
        try (ReadView view = driver.store().view()) {
            return view.stored().get(Family.META, KeyCodec.formatVersion());
        }
    }

    @Test
    void changesThatWouldCostTheMajorityOrMakeNoSenseAreRefused() {
        assertThat(remove(1)).isEqualTo(refused(Refusal.NOT_ENOUGH_STARTED_MEMBERS));
        assertThat(add(2, false)).isInstanceOf(Outcome.Applied.class);
        assertThat(add(3, false)).isEqualTo(refused(Refusal.NOT_ENOUGH_STARTED_MEMBERS));
        assertThat(promote(2)).isEqualTo(refused(Refusal.MEMBER_NOT_LEARNER));
        publish("n2");
        assertThat(add(2, false)).isEqualTo(refused(Refusal.MEMBER_EXISTS));
        assertThat(
                        change(
                                ChangeMembers.newBuilder()
                                        .setAdd(member(2, "", false).toBuilder().setId(3))))
                .isEqualTo(refused(Refusal.PEER_URL_EXISTS));
        assertThat(add(3, true)).isInstanceOf(Outcome.Applied.class);
        assertThat(add(4, true)).isEqualTo(refused(Refusal.TOO_MANY_LEARNERS));
        assertThat(promote(5)).isEqualTo(refused(Refusal.MEMBER_NOT_FOUND));
        assertThat(promote(3)).isInstanceOf(Outcome.Applied.class);
        assertThat(remove(1)).isEqualTo(refused(Refusal.NOT_ENOUGH_STARTED_MEMBERS));
        assertThat(remove(3)).isInstanceOf(Outcome.Applied.class);
        assertThat(remove(3)).isEqualTo(refused(Refusal.MEMBER_NOT_FOUND));
    }

    @Test
    void anotherMachineMayHaveTheNameOfARemovedOne() {
        add(2, false);
        publish("n2");

        remove(2);

        try (ReadView view = driver.store().view()) {
            assertThat(view.members()).containsOnlyKeys("n1");
        }
        ClusterMember moved = member(3, "", false);
        change(ChangeMembers.newBuilder().setAdd(moved));
        driver.apply(
                Command.newBuilder()
                        .setPublishMember(
                                PublishMember.newBuilder()
                                        .setNodeId("n2")
                                        .setRaftAddress("host3:2380"))
                        .build());
        assertThat(agreed().all())
                .isEqualTo(List.of(FIRST, moved.toBuilder().setNodeId("n2").build()));
    }

    /// Raft had it when another one was added in its place, and it comes back.
    @Test
    void aRemovedNodeDoesNotBecomeTheMemberThatWasAddedAtItsAddress() {
        ClusterMember added = member(2, "", false);
        change(ChangeMembers.newBuilder().setAdd(added.toBuilder().addFormer("n2~old")));

        publish("n2", "n2~old", "host2:2380");

        assertThat(agreed().ofNode("n2")).isEmpty();
        publish("n2", "n2~new", "host2:2380");
        assertThat(agreed().ofNode("n2")).hasValue(added.toBuilder().setNodeId("n2").build());
    }

    @Test
    void aNodeMayBeAtAnyOfItsMembersUrls() {
        ClusterMember added = member(2, "", false).toBuilder().addPeerUrls("http://b:1").build();
        change(ChangeMembers.newBuilder().setAdd(added));

        publish("n2", "n2~a", "b:1");

        ClusterMember member = agreed().ofNode("n2").orElseThrow();
        assertThat(AgreedMembers.addressOf(member)).isEqualTo("b:1");
        assertThat(member.getPeerUrlsList()).isEqualTo(added.getPeerUrlsList());
        update(added.toBuilder().addPeerUrls("http://c:1"));
        assertThat(AgreedMembers.addressOf(agreed().ofNode("n2").orElseThrow())).isEqualTo("b:1");
        update(member(2, "", false).toBuilder());
        assertThat(agreed().ofNode("n2")).hasValue(member(2, "n2", false));
    }

    @Test
    void aMemberGetsOtherPeerUrls() {
        ClusterMember moved =
                ClusterMember.newBuilder().setId(1).addPeerUrls("http://elsewhere:1").build();

        change(ChangeMembers.newBuilder().setUpdate(moved));

        assertThat(agreed().all()).containsExactly(moved.toBuilder().setNodeId("n1").build());
    }

    @Test
    void aFeatureLevelThatThisVersionLacksStopsTheNode() {
        Command raise =
                Command.newBuilder()
                        .setRaiseLevel(RaiseLevel.newBuilder().setLevel(FeatureLevel.own() + 1))
                        .build();

        assertThatThrownBy(() -> driver.apply(raise))
                .hasStackTraceContaining("Start a newer version");
    }
}
