package io.lattice.it.adoption;

import static org.assertj.core.api.Assertions.assertThat;

import io.lattice.it.Clusters;
import io.lattice.it.cluster.EtcdKind;
import io.lattice.it.cluster.LatticeKind;
import io.lattice.it.cluster.Ports;
import io.lattice.it.cluster.TestCluster;
import io.lattice.proto.admin.AdoptionStatus;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/// A member whose clients Lattice cannot see prevents a switch, and the status says what to do.
@Tag("faults")
class UnlistedMembersTest {
    @RegisterExtension static final Clusters clusters = new Clusters();

    private static Trial followFirstOf(String name, int members) {
        TestCluster etcd = clusters.plain(name + "-etcd", new EtcdKind(false), members);
        LatticeKind kind = new LatticeKind(Trial.source("prod", etcd.clientUrl(0)));
        Trial trial = new Trial(etcd, clusters.plain(name, kind, 1), "default");
        trial.start("prod");
        return trial;
    }

    private static void requireObstacle(Trial trial, String words) {
        AdoptionStatus status =
                trial.await(
                        words, found -> found.getVerified() && found.getBypass().contains(words));
        assertThat(status.getSwitchable()).isFalse();
    }

    @Test
    void aVoterWithoutAnEndpointIsNamed() {
        Trial trial = followFirstOf("voter", 2);
        long id = trial.etcd().client(1).status().getHeader().getMemberId();

        requireObstacle(trial, "found no endpoint for the member %x".formatted(id));
    }

    @Test
    void aLearnerMustBePromotedOrRemoved() {
        Trial trial = followFirstOf("learner", 1);
        trial.etcdctl(
                "member",
                "add",
                "next",
                "--learner",
                "--peer-urls=http://127.0.0.1:" + Ports.free());

        requireObstacle(trial, "allowed only voting members, so promote or remove it");
    }
}
