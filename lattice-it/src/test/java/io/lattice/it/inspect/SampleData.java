package io.lattice.it.inspect;

import static io.lattice.it.GrownCluster.bytes;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnknownFieldSet;
import io.lattice.it.cluster.NodeClient;
import io.lattice.proto.etcdserverpb.LeaseGrantRequest;
import io.lattice.proto.etcdserverpb.LeaseGrpc;
import io.lattice.proto.etcdserverpb.PutRequest;
import io.lattice.proto.etcdserverpb.RangeRequest;
import io.lattice.proto.etcdserverpb.RangeResponse;
import io.lattice.proto.etcdserverpb.TxnRequest;
import io.lattice.proto.mvccpb.KeyValue;
import java.util.List;

/// Fills a cluster with keys like those of a small Kubernetes and some applications.
record SampleData(NodeClient client) {

    static final String DEPLOYMENT = "/registry/deployments/shop/checkout";
    static final String SECRET = "/registry/secrets/shop/database";

    long put(ByteString key, ByteString value) {
        return client.kv(60)
                .put(PutRequest.newBuilder().setKey(key).setValue(value).build())
                .getHeader()
                .getRevision();
    }

    long put(String key, String value) {
        return put(bytes(key), bytes(value));
    }

    KeyValue get(String key) {
        RangeResponse found =
                client.kv(60).range(RangeRequest.newBuilder().setKey(bytes(key)).build());
        return found.getKvsCount() == 0 ? KeyValue.getDefaultInstance() : found.getKvs(0);
    }

    void fill() {
        putMany("/registry/pods/shop/checkout-", 240, 2_400);
        putMany("/registry/pods/kube-system/coredns-", 30, 2_900);
        putMany("/registry/events/shop/checkout.", 360, 600);
        putMany("/registry/configmaps/shop/theme-", 12, 9_000);
        putMany("/registry/minions/node-", 20, 4_000);
        for (int i = 0; i < 4; i++) {
            putMany("/registry/leases/kube-node-lease/node-", 20, 500);
        }
        putMany("/services/api/instance-", 8, 60);
        put("/config/flags", "{\"newCheckout\": false, \"rollout\": 10}");
        put(
                bytes(SECRET),
                object(
                        "v1",
                        "Secret",
                        "database",
                        field(2, text(1, "password"), text(2, "hunter2"))));
        for (int release = 1; release <= 3; release++) {
            ByteString container =
                    field(2, text(1, "checkout"), text(2, "shop/checkout:1." + release));
            put(
                    bytes(DEPLOYMENT),
                    object(
                            "apps/v1",
                            "Deployment",
                            "checkout",
                            field(
                                    2,
                                    ByteString.fromHex("080" + 2 * release),
                                    field(3, field(2, container)))));
        }
        for (long lease = 0x694d9a1f2c7b3e01L; lease <= 0x694d9a1f2c7b3e02L; lease++) {
            LeaseGrpc.newBlockingStub(client.channel())
                    .leaseGrant(LeaseGrantRequest.newBuilder().setID(lease).setTTL(3_600).build());
            client.kv(60)
                    .put(
                            PutRequest.newBuilder()
                                    .setKey(bytes("/locks/billing/" + Long.toHexString(lease)))
                                    .setLease(lease)
                                    .build());
        }
    }

    private void putMany(String prefix, int keys, int valueBytes) {
        for (int first = 0; first < keys; first += 100) {
            TxnRequest.Builder txn = TxnRequest.newBuilder();
            for (int i = first; i < Math.min(keys, first + 100); i++) {
                txn.addSuccessBuilder()
                        .getRequestPutBuilder()
                        .setKey(bytes("%s%03d".formatted(prefix, i)))
                        .setValue(bytes("x".repeat(valueBytes)));
            }
            client.kv(60).txn(txn.build());
        }
    }

    private static ByteString field(int number, ByteString... parts) {
        UnknownFieldSet.Field value =
                UnknownFieldSet.Field.newBuilder()
                        .addLengthDelimited(ByteString.copyFrom(List.of(parts)))
                        .build();
        return UnknownFieldSet.newBuilder().addField(number, value).build().toByteString();
    }

    private static ByteString text(int number, String text) {
        return field(number, bytes(text));
    }

    /// Encodes an object as Kubernetes' API server does.
    private static ByteString object(String apiVersion, String kind, String name, ByteString body) {
        ByteString metadata = field(1, text(1, name), text(3, "shop"));
        return bytes("k8s\0")
                .concat(field(1, text(1, apiVersion), text(2, kind)))
                .concat(field(2, metadata, body));
    }
}
