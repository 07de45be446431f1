package io.lattice.gateway.http;

import static org.assertj.core.api.Assertions.assertThat;

import com.code_intelligence.jazzer.junit.FuzzTest;
import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import io.lattice.gateway.json.JsonMethod;
import io.lattice.gateway.json.JsonValues;
import io.lattice.proto.etcdserverpb.AuthGrpc;
import io.lattice.proto.etcdserverpb.ClusterGrpc;
import io.lattice.proto.etcdserverpb.LeaseGrpc;
import io.lattice.proto.etcdserverpb.MaintenanceGrpc;
import io.lattice.proto.v3electionpb.ElectionGrpc;
import io.lattice.proto.v3lockpb.LockGrpc;
import io.netty.buffer.Unpooled;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;

/// Any body of the JSON gateway becomes requests or is refused as not fitting; nothing else is thrown. The first byte says
/// for which method.
class JsonFuzzTest {
    private static final List<JsonMethod> METHODS = new ArrayList<>();

    static {
        METHODS.addAll(methods(new FakeNode().services()));
        METHODS.addAll(
                methods(
                        List.of(
                                new LeaseGrpc.LeaseImplBase() {}.bindService(),
                                new ClusterGrpc.ClusterImplBase() {}.bindService(),
                                new MaintenanceGrpc.MaintenanceImplBase() {}.bindService(),
                                new AuthGrpc.AuthImplBase() {}.bindService(),
                                new ElectionGrpc.ElectionImplBase() {}.bindService(),
                                new LockGrpc.LockImplBase() {}.bindService())));
    }

    private static List<JsonMethod> methods(List<ServerServiceDefinition> services) {
        return services.stream()
                .flatMap(service -> service.getMethods().stream())
                .map(served -> JsonMethod.of(served.getMethodDescriptor(), served))
                .sorted(Comparator.comparing(JsonMethod::name))
                .toList();
    }

    @FuzzTest
    void anyBody(byte[] data) {
        if (data.length == 0) {
            return;
        }
        JsonMethod method = METHODS.get(Byte.toUnsignedInt(data[0]) % METHODS.size());
        ServerMethodDefinition<?, ?> served = method.served();
        byte[] body = Arrays.copyOfRange(data, 1, data.length);

        List<String> values = inPieces(body, Math.max(1, body.length));
        List<String> objects = objects(values);
        assertThat(objects(inPieces(body, 1 + (data[0] & 7))))
                .startsWith(objects.toArray(new String[0]));

        String text = new String(body, StandardCharsets.UTF_8);
        int at = 0;
        for (String value : values) {
            int found = text.indexOf(value, at);
            assertThat(text.substring(at, found)).isBlank();
            at = found + value.length();
            try {
                assertThat(method.parse(served, ByteString.copyFromUtf8(value), 1 << 20))
                        .isNotNull();
            } catch (InvalidProtocolBufferException refused) {
                assertThat(refused).hasMessageMatching("(?s).+");
            }
        }
        assertThat(text.substring(at)).isBlank();
    }

    /// Up to the first one that isn't an object. Where that ends is left to what comes at once.
    private static List<String> objects(List<String> values) {
        return values.stream().takeWhile(value -> value.startsWith("{")).toList();
    }

    /// The same, from pieces of so many bytes.
    private static List<String> inPieces(byte[] body, int size) {
        JsonValues cut = new JsonValues();
        List<String> values = new ArrayList<>();
        for (int at = 0; at < body.length; at += size) {
            cut.add(Unpooled.wrappedBuffer(body, at, Math.min(size, body.length - at)));
            take(cut, values);
        }
        cut.complete();
        take(cut, values);
        return values;
    }

    private static void take(JsonValues from, List<String> to) {
        for (ByteString value = from.next(); value != null; value = from.next()) {
            to.add(value.toStringUtf8());
        }
    }
}
