package io.lattice.cli.backup.commands;

import io.lattice.cli.client.ClusterAddress;
import io.lattice.cli.client.EtcdClient;
import io.lattice.proto.admin.BackupStatusRequest;
import io.lattice.proto.admin.BackupStatusResponse;
import io.lattice.proto.admin.RequestBackupRequest;
import io.lattice.proto.admin.TenantBackup;
import io.lattice.proto.store.BackupMark;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/// Asks the endpoints of a cluster about the backups of all tenants. A node knows only the tenants
/// that it hosts, so further endpoints are asked until every tenant is covered.
final class ClusterBackups implements AutoCloseable {

    private final List<EtcdClient> clients = new ArrayList<>();

    /// The client through which each tenant was found.
    private final Map<String, EtcdClient> hosts = new HashMap<>();

    ClusterBackups(ClusterAddress address) throws IOException {
        for (int first = 0; first < address.endpoints().size(); first++) {
            clients.add(new EtcdClient(address.beginningAt(first)));
        }
    }

    /// Returns the status of all tenants. Those that no endpoint hosts are listed as elsewhere.
    BackupStatusResponse status() throws IOException, InterruptedException {
        Map<String, TenantBackup> tenants = new TreeMap<>();
        BackupStatusResponse.Builder all = BackupStatusResponse.newBuilder();
        for (EtcdClient client : clients) {
            BackupStatusResponse one =
                    client.admin(
                            admin -> admin.backupStatus(BackupStatusRequest.getDefaultInstance()));
            for (TenantBackup tenant : one.getTenantsList()) {
                tenants.putIfAbsent(tenant.getTenant(), tenant);
                hosts.putIfAbsent(tenant.getTenant(), client);
            }
            all.setTarget(one.getTarget())
                    .setSecond(one.getSecond())
                    .setClusterLife(one.getClusterLife())
                    .clearElsewhere();
            one.getElsewhereList().stream()
                    .filter(name -> !tenants.containsKey(name))
                    .forEach(all::addElsewhere);
            if (all.getElsewhereCount() == 0) {
                break;
            }
        }
        return all.addAllTenants(tenants.values()).build();
    }

    /// Requests a backup of a tenant, and returns the mark that counts the request.
    BackupMark request(RequestBackupRequest request) throws IOException, InterruptedException {
        return hosts.getOrDefault(request.getTenant(), clients.getFirst())
                .admin(admin -> admin.requestBackup(request));
    }

    @Override
    public void close() {
        clients.forEach(EtcdClient::close);
    }
}
