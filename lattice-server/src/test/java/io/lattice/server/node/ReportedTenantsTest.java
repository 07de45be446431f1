package io.lattice.server.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.lattice.proto.admin.AdoptionStatus;
import io.lattice.proto.etcdserverpb.AlarmMember;
import io.lattice.proto.etcdserverpb.AlarmType;
import io.lattice.server.observability.BackupState;
import io.lattice.server.observability.NodeSnapshot;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.Test;

class ReportedTenantsTest {
    private static NodeSnapshot.Tenant tenant(String name, long changedSecond, int alarms) {
        return new NodeSnapshot.Tenant(
                name,
                1,
                0,
                0,
                true,
                new NodeSnapshot.TenantUsage(0, 0, 0, 0, 0),
                changedSecond,
                1,
                Collections.nCopies(
                        alarms, AlarmMember.newBuilder().setAlarm(AlarmType.NOSPACE).build()),
                new BackupState.Off(),
                AdoptionStatus.getDefaultInstance());
    }

    @Test
    void beyondTheLimitTheDefaultTenantThenThoseWithAlarmsThenTheActiveOnesAreReported() {
        List<NodeSnapshot.Tenant> hosted =
                List.of(
                        tenant("idle", 0, 0),
                        tenant("active", Instant.now().getEpochSecond(), 0),
                        tenant("full", 0, 1),
                        tenant("default", 0, 0));

        assertThat(ReportedTenants.of(hosted, "default", 3))
                .extracting(NodeSnapshot.Tenant::name)
                .containsExactly("default", "full", "active");
        assertThat(ReportedTenants.of(hosted, "default", 4))
                .extracting(NodeSnapshot.Tenant::name)
                .containsExactly("default", "idle", "active", "full");
    }
}
