package io.lattice.it.disks;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.StatusRuntimeException;
import io.lattice.it.cluster.NodeClient;
import io.lattice.proto.etcdserverpb.Compare;
import io.lattice.proto.etcdserverpb.PutRequest;
import io.lattice.proto.etcdserverpb.RangeRequest;
import io.lattice.proto.etcdserverpb.RequestOp;
import io.lattice.proto.etcdserverpb.TxnRequest;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/// Writes keys, and remembers those that were acknowledged. Each value equals its key, and is
/// found as plain text in a log or a snapshot.
final class Writes {
    /// Three entries of this size fit into a segment of 4 MiB, and leave about 70 KB.
    static final int BALLAST_BYTES = 1_375_000;

    static final long TIMEOUT_SECONDS = 3;

    private static final Pattern KEY = Pattern.compile("written/\\d{7}");

    private final List<String> acknowledged = new ArrayList<>();
    private int attempts;

    static PutRequest request(String key, ByteString value) {
        return PutRequest.newBuilder().setKey(ByteString.copyFromUtf8(key)).setValue(value).build();
    }

    /// Returns the keys that occur in the content of a file.
    static Set<String> keysIn(String content) {
        return KEY.matcher(content).results().map(MatchResult::group).collect(Collectors.toSet());
    }

    /// Returns whether a write of a new key was acknowledged.
    boolean put(NodeClient client) {
        String key = "written/%07d".formatted(attempts++);
        try {
            var _ = client.kv(TIMEOUT_SECONDS).put(request(key, ByteString.copyFromUtf8(key)));
        } catch (StatusRuntimeException unknownOutcome) {
            return false;
        }
        acknowledged.add(key);
        return true;
    }

    /// Returns whether this many writes in a row were acknowledged.
    boolean put(NodeClient client, int count) {
        for (int i = 0; i < count; i++) {
            if (!put(client)) {
                return false;
            }
        }
        return true;
    }

    /// Returns whether this many large entries were added to the log. They leave the store as it is.
    static boolean ballast(NodeClient client, int count) {
        PutRequest large = request("ballast", ByteString.copyFrom(new byte[BALLAST_BYTES]));
        TxnRequest failing =
                TxnRequest.newBuilder()
                        .addCompare(Compare.newBuilder().setKey(large.getKey()).setVersion(1))
                        .addSuccess(RequestOp.newBuilder().setRequestPut(large))
                        .build();
        try {
            for (int i = 0; i < count; i++) {
                var _ = client.kv(TIMEOUT_SECONDS).txn(failing);
            }
            return true;
        } catch (StatusRuntimeException unknownOutcome) {
            return false;
        }
    }

    List<String> acknowledged() {
        return List.copyOf(acknowledged);
    }

    /// Keeps only the oldest writes, because the node starts again from a state that has only them.
    void keepFirst(int count) {
        acknowledged.subList(count, acknowledged.size()).clear();
    }

    void assertAllAreIn(NodeClient client) {
        RangeRequest all =
                RangeRequest.newBuilder()
                        .setKey(ByteString.copyFromUtf8("written/"))
                        .setRangeEnd(ByteString.copyFromUtf8("written0"))
                        .build();
        List<String> missing = new ArrayList<>(acknowledged);
        missing.removeAll(
                client.kv(Victim.LIMIT.toSeconds()).range(all).getKvsList().stream()
                        .filter(stored -> stored.getValue().equals(stored.getKey()))
                        .map(stored -> stored.getKey().toStringUtf8())
                        .collect(Collectors.toSet()));
        assertThat(missing).as("acknowledged writes that the node lacks").isEmpty();
    }
}
