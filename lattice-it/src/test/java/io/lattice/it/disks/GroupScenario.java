package io.lattice.it.disks;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.StatusRuntimeException;
import io.lattice.it.cluster.NodeSpec;
import io.lattice.it.cluster.Ports;
import io.lattice.proto.etcdserverpb.MoveLeaderRequest;
import io.lattice.proto.etcdserverpb.StatusResponse;
import java.io.IOException;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/// A scenario in a group of three nodes, each behind a [Door]. The victim has the index 0.
abstract class GroupScenario extends Scenario {
    static final int VICTIM = 0;
    static final int PEER = 1;
    static final int OTHER_PEER = 2;

    final List<Door> doors = new ArrayList<>();
    private final boolean confirming;

    /// @param confirming whether writes wait for all voters, so that the victim confirms each one
    GroupScenario(Site site, String configuration, boolean confirming) {
        super(site, 3, configuration);
        this.confirming = confirming;
    }

    @Override
    void setUp() throws IOException {
        for (int i = 0; i < cluster.size(); i++) {
            NodeSpec node = cluster.node(i);
            int hidden = Ports.free();
            doors.add(new Door(node.raftPort(), hidden));
            String text =
                    Files.readString(node.config())
                            .replaceFirst("(raft_bind = .*:)\\d+", "$1" + hidden)
                            .replace("\"quorum\"", confirming ? "\"sync\"" : "\"quorum\"");
            Files.writeString(node.config(), text);
        }
        cluster.embed(node -> node != VICTIM);
        cluster.startNode(PEER);
        cluster.startNode(OTHER_PEER);
        victim.startAndAwait();
        cluster.awaitReady(PEER);
        cluster.awaitReady(OTHER_PEER);
    }

    /// Returns whether a node leads. Otherwise asks the leader to hand over to it.
    boolean leads(int node) {
        StatusResponse status = cluster.client(node).statusProbe();
        long id = status.getHeader().getMemberId();
        if (status.getLeader() == id) {
            return true;
        }
        for (int i = 0; i < cluster.size(); i++) {
            if (i != node && handsOver(i, id)) {
                break;
            }
        }
        return false;
    }

    private boolean handsOver(int node, long successor) {
        try {
            var request = MoveLeaderRequest.newBuilder().setTargetID(successor).build();
            var _ = cluster.client(node).maintenance(2).moveLeader(request);
            return true;
        } catch (StatusRuntimeException doesNotLead) {
            return false;
        }
    }

    void makeLeader(int node) {
        victim.await("n%d leads".formatted(node + 1), () -> leads(node));
    }

    /// The other nodes would give the victim what it lacks, so only its files show a false
    /// confirmation.
    @Override
    void afterKill() throws IOException {
        if (confirming) {
            Set<String> log = Writes.keysIn(new LogFiles(victim.node()).content());
            assertThat(writes.acknowledged().stream().filter(key -> !log.contains(key)))
                    .as("writes that the node has confirmed, but that are not in its log")
                    .isEmpty();
        }
        openDoors();
    }

    void openDoors() throws IOException {
        for (Door door : doors) {
            door.open();
        }
    }

    @Override
    public void close() throws IOException {
        super.close();
        for (Door door : doors) {
            door.close();
        }
    }
}
