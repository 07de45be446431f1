package io.lattice.server.observability;

import io.lattice.cp.cache.CacheState;
import io.lattice.gateway.health.NodeHealth;
import io.lattice.gateway.http.HealthEndpoints;
import io.lattice.proto.admin.AdoptionStatus;
import io.lattice.proto.etcdserverpb.AlarmMember;
import io.lattice.proto.etcdserverpb.AlarmType;
import io.lattice.statemachine.keyspace.Operations;
import io.lattice.statemachine.storage.QuotaSize;
import io.lattice.statemachine.watch.WatchCensus;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Pictures of a node for tests.
final class Snapshots {
    private Snapshots() {}

    /// Health of a node that has no leader, and can be read.
    static HealthEndpoints leaderless() {
        return new HealthEndpoints(
                new NodeHealth() {
                    @Override
                    public boolean hasLeader() {
                        return false;
                    }

                    @Override
                    public List<String> alarms() {
                        return List.of();
                    }

                    @Override
                    public void read(boolean linearizable, Consumer<@Nullable String> result) {
                        // Not at once, and not on the caller's thread.
                        Thread.ofVirtual().start(() -> result.accept(null));
                    }

                    @Override
                    public Readiness readiness() {
                        return new Readiness(true, true, false, true, "sha256:00", 1, 0);
                    }

                    @Override
                    public Map<String, String> versions() {
                        return Map.of("etcdserver", "3.7.3");
                    }
                });
    }

    /// A node n1 that leads n2, which lacks seven entries, with one tenant at revision 42.
    static NodeSnapshot leading() {
        return new NodeSnapshot(
                new NodeSnapshot.Identity(
                        "prod \"east\"", "n1", "a0", "0.1", "3.7.3", NodeSnapshot.Drain.SERVING),
                List.of(
                        new NodeSnapshot.Group(
                                "g1",
                                new NodeSnapshot.Consensus(
                                        "n1",
                                        true,
                                        false,
                                        true,
                                        3,
                                        new NodeSnapshot.Log(100, 100, 99, 98),
                                        2,
                                        0,
                                        List.of(
                                                new NodeSnapshot.Member(
                                                        "n1",
                                                        "h1:2380",
                                                        List.of("http://h1:2379"),
                                                        false,
                                                        null),
                                                new NodeSnapshot.Member(
                                                        "n2", "h2:2380", List.of(), true, 7L))),
                                "sync",
                                null,
                                Map.of(),
                                10,
                                null)),
                new NodeSnapshot.ControlPlane(CacheState.STALE, 12.5, 9, "sha256:00", true),
                new NodeSnapshot.Storage(
                        2048, 1024, new QuotaSize(2048, 1024), 0, new Operations(5, 3, 1)),
                List.of(
                        new NodeSnapshot.Tenant(
                                "default",
                                42,
                                40,
                                5,
                                true,
                                new NodeSnapshot.TenantUsage(2048, 4096, 8, 1, 6),
                                0,
                                3,
                                List.of(
                                        AlarmMember.newBuilder()
                                                .setMemberID(0xa1)
                                                .setAlarm(AlarmType.CORRUPT)
                                                .build()),
                                new BackupState.Off(),
                                AdoptionStatus.getDefaultInstance())),
                1,
                6,
                4,
                new WatchCensus(9, 2, 30));
    }
}
