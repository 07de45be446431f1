package io.lattice.cli.recovery;

import com.google.protobuf.ByteString;
import io.lattice.cp.manifest.Manifest;
import io.lattice.proto.etcdserverpb.RangeRequest;
import io.lattice.proto.etcdserverpb.RangeResponse;
import io.lattice.server.admin.HostedTenant;
import io.lattice.server.simulation.SimulatedNode;
import io.lattice.statemachine.mvcc.ReadView;
import io.lattice.statemachine.query.QueryExecutor;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;

/// A tenant as its clients find it. Each write appends to the value of its one key, so the value shows what it descends
/// from.
record Served(String id, Set<String> certificates, String value) {
    static final String KEY = "key";
    static final Served NONE = new Served("", Set.of(), "");

    /// Returns the tenants that a node serves, by name.
    static SortedMap<String, Served> by(SimulatedNode node) {
        SortedMap<String, Served> served = new TreeMap<>();
        try (ReadView view = node.group.store().view()) {
            for (HostedTenant hosted : node.directory.hosted()) {
                Manifest.Tenant tenant =
                        node.tenants.manifest().tenants().get(hosted.tenant().name());
                if (tenant != null && hosted.state().isServing()) {
                    RangeResponse found =
                            new QueryExecutor(view)
                                    .range(
                                            tenant.keyspace(),
                                            RangeRequest.newBuilder()
                                                    .setKey(ByteString.copyFromUtf8(KEY))
                                                    .build());
                    served.put(
                            hosted.tenant().name(),
                            new Served(
                                    tenant.id(),
                                    tenant.access().identities(),
                                    found.getKvsCount() == 0
                                            ? ""
                                            : found.getKvs(0).getValue().toStringUtf8()));
                }
            }
        }
        return served;
    }
}
