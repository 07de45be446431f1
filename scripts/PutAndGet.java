import com.google.protobuf.ByteString;
import io.grpc.ChannelCredentials;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.TlsChannelCredentials;
import io.lattice.proto.etcdserverpb.KVGrpc;
import io.lattice.proto.etcdserverpb.KVGrpc.KVBlockingStub;
import io.lattice.proto.etcdserverpb.PutRequest;
import io.lattice.proto.etcdserverpb.RangeRequest;
import java.io.File;
import java.io.IOException;
import java.net.URI;
import java.time.Instant;
import java.util.concurrent.TimeUnit;

/// Writes a key through the first node and reads it from every node, for a quickstart without
/// etcdctl. It takes etcdctl's variables, and needs a distribution's jars on its class path.
final class PutAndGet {
    private static final ByteString KEY = ByteString.copyFromUtf8("quickstart/n1");

    void main() throws IOException {
        String[] endpoints = System.getenv("ETCDCTL_ENDPOINTS").split(",");
        ByteString value = ByteString.copyFromUtf8("written through n1 at " + Instant.now());
        connect(endpoints[0]).put(PutRequest.newBuilder().setKey(KEY).setValue(value).build());
        for (String endpoint : endpoints) {
            RangeRequest request = RangeRequest.newBuilder().setKey(KEY).build();
            ByteString found = connect(endpoint).range(request).getKvs(0).getValue();
            System.out.printf(
                    "    %s answers:%n        %s = %s%n",
                    endpoint, KEY.toStringUtf8(), found.toStringUtf8());
            if (!found.equals(value)) {
                throw new IllegalStateException(endpoint + " does not answer what was written");
            }
        }
    }

    private static KVBlockingStub connect(String endpoint) throws IOException {
        URI uri = URI.create(endpoint);
        ChannelCredentials credentials =
                uri.getScheme().equals("http")
                        ? InsecureChannelCredentials.create()
                        : TlsChannelCredentials.newBuilder()
                                .trustManager(file("ETCDCTL_CACERT"))
                                .keyManager(file("ETCDCTL_CERT"), file("ETCDCTL_KEY"))
                                .build();
        return KVGrpc.newBlockingStub(Grpc.newChannelBuilder(uri.getAuthority(), credentials).build())
                .withDeadlineAfter(1, TimeUnit.MINUTES);
    }

    private static File file(String variable) {
        return new File(System.getenv(variable));
    }
}
