package io.lattice.server.backup.shipping;

import io.lattice.proto.peer.BackupNode;
import io.lattice.server.time.NodeClock;
import java.time.Duration;
import java.util.SortedMap;
import java.util.TreeMap;

/// Three voters that agree, until a test changes the other two.
final class FakeVoters implements BackupCluster {
    private final NodeClock clock;

    volatile Duration retention = PolledBackup.RETENTION;
    volatile Duration behind = Duration.ZERO;
    volatile boolean silent;

    FakeVoters(NodeClock clock) {
        this.clock = clock;
    }

    @Override
    public Voters askVoters(String witness) {
        SortedMap<String, BackupNode> responses = new TreeMap<>();
        responses.put("n1", node(PolledBackup.RETENTION, Duration.ZERO));
        if (!silent) {
            responses.put("n2", node(retention, behind));
            responses.put("n3", node(retention, behind));
        }
        return new Voters("n1", responses, 3);
    }

    private BackupNode node(Duration kept, Duration lag) {
        return BackupNode.newBuilder()
                .setRetentionMs(kept.toMillis())
                .setSecond(clock.instant().minus(lag).getEpochSecond())
                .build();
    }

    @Override
    public boolean hasTenant(String name) {
        return name.equals("elsewhere");
    }
}
