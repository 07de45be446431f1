package io.lattice.cli.tenants;

import io.lattice.cli.client.EtcdClient;
import io.lattice.cli.terminal.Table;
import io.lattice.proto.etcdserverpb.AlarmMember;
import io.lattice.proto.etcdserverpb.AlarmRequest;
import io.lattice.proto.etcdserverpb.AlarmResponse;
import io.lattice.proto.etcdserverpb.AlarmType;
import io.lattice.proto.etcdserverpb.StatusResponse;
import java.io.IOException;
import java.util.Map;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/// Implements `lattice tenant disarm`.
@Command(name = "disarm", sortOptions = false, description = "Clear a tenant's NOSPACE alarm.")
final class TenantDisarmCommand extends MaintenanceCommand {
    @Option(
            names = "--corrupt",
            description = "Clear the CORRUPT alarm instead. Replace the damaged member first.")
    private boolean corrupt;

    TenantDisarmCommand(Map<String, String> environment) {
        super(environment);
    }

    @Override
    void run(EtcdClient client, String tenant) throws IOException, InterruptedException {
        AlarmType type = corrupt ? AlarmType.CORRUPT : AlarmType.NOSPACE;
        AlarmResponse.Builder ended = AlarmResponse.newBuilder();
        for (AlarmMember alarm :
                client.maintenance(node -> node.alarm(AlarmRequest.getDefaultInstance()))
                        .getAlarmsList()) {
            if (alarm.getAlarm() == type) {
                AlarmRequest request =
                        AlarmRequest.newBuilder()
                                .setAction(AlarmRequest.AlarmAction.DEACTIVATE)
                                .setAlarm(type)
                                .setMemberID(alarm.getMemberID())
                                .build();
                var _ = client.maintenance(node -> node.alarm(request));
                ended.addAlarms(alarm);
            }
        }
        print(
                ended.build(),
                out ->
                        out.printf(
                                "lattice: tenant %s %s %s alarm%n",
                                tenant,
                                ended.getAlarmsCount() == 0 ? "has no" : "no longer has the",
                                type));
        if (!corrupt) {
            warnIfFull(client, tenant);
        }
    }

    /// The alarm is cleared by now, so a failure to get the size does not fail the command.
    private void warnIfFull(EtcdClient client, String tenant) throws InterruptedException {
        try {
            StatusResponse status = client.status();
            long quota = status.getDbSizeQuota();
            if (quota > 0 && status.getDbSize() > quota) {
                err().printf(
                                "lattice: warning: tenant %s still stores %s, which exceeds its quota of %s. Its writes fail until you free space or raise the quota (docs/free-space.md).%n",
                                tenant, Table.bytes(status.getDbSize()), Table.limit(quota));
            }
        } catch (IOException e) {
            err().printf(
                            "lattice: warning: tenant %s has no NOSPACE alarm now, but its size could not be checked afterwards. Run `lattice tenant list` to see whether it is within its quota. Cause: %s%n",
                            tenant, e.getMessage());
        }
        err().flush();
    }
}
