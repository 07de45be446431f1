package io.lattice.cli.inspect.value;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.base.Splitter;
import com.google.common.io.Resources;
import com.google.protobuf.ByteString;
import io.lattice.gateway.audit.VisibleText;
import java.io.IOException;
import java.net.URL;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.yaml.snakeyaml.Yaml;

/// Compares with what kubectl has printed for the objects of a real API server.
final class KubernetesObjectTest {
    /// The kinds that the API server has stored in another version than it serves.
    private static final Map<String, String> STORED_VERSIONS =
            Map.of(
                    "VolumeAttributesClass", "storage.k8s.io/v1beta1",
                    "DeviceClass", "resource.k8s.io/v1beta2",
                    "ResourceClaim", "resource.k8s.io/v1beta2",
                    "ResourceClaimTemplate", "resource.k8s.io/v1beta2",
                    "ResourceSlice", "resource.k8s.io/v1beta2");

    static Stream<Arguments> samples() throws IOException {
        URL file = Resources.getResource(KubernetesObjectTest.class, "kubernetes-samples.yaml");
        return Splitter.onPattern("(?m)^--- # ")
                .splitToStream(Resources.toString(file, StandardCharsets.UTF_8))
                .skip(1)
                .map(sample -> {
                    String[] parts = sample.split("\n", 2);
                    Map<?, ?> printed = new Yaml().load(parts[1]);
                    ByteString stored = ByteString.copyFrom(Base64.getDecoder().decode(parts[0]));
                    return Arguments.of(printed.get("kind"), stored, printed);
                });
    }

    private static Map<?, ?> shown(ByteString stored, boolean managedFields) {
        return new Yaml().load(Rendering.of(stored, managedFields).text());
    }

    @ParameterizedTest(name = "{0}")
    @MethodSource("samples")
    void theYamlHasTheSameDataAsThatOfKubectl(String kind, ByteString stored, Map<?, ?> printed) {
        removeDefaults(kind, printed);
        Map<Object, Object> expected = new HashMap<>(printed);
        if (STORED_VERSIONS.containsKey(kind)) {
            expected.put("apiVersion", STORED_VERSIONS.get(kind));
        }

        assertThat(shown(stored, true)).isEqualTo(expected);
        part(expected, "metadata").remove("managedFields");
        assertThat(shown(stored, false)).isEqualTo(expected);
    }

    /// Removes what the API server has not stored, but has added on reading.
    private static void removeDefaults(String kind, Map<?, ?> printed) {
        part(printed, "metadata").remove("resourceVersion");
        switch (kind) {
            case "Job" -> part(printed, "metadata").remove("labels");
            case "PersistentVolumeClaim" -> part(printed, "status").remove("phase");
            case "StatefulSet" -> {
                for (Object claim : (List<?>) part(printed, "spec").get("volumeClaimTemplates")) {
                    ((Map<?, ?>) claim).keySet().removeAll(List.of("apiVersion", "kind"));
                }
            }
            default -> {}
        }
    }

    private static Map<?, ?> part(Map<?, ?> object, String name) {
        return (Map<?, ?>) object.get(name);
    }

    @ParameterizedTest(name = "{0}")
    @MethodSource("samples")
    void anyChangedBitAppearsInTheDiffAndLeavesValidYaml(
            String kind, ByteString stored, Map<?, ?> printed) {
        Random random = new Random(kind.hashCode());
        for (int round = 0; round < 20; round++) {
            byte[] bytes = stored.toByteArray();
            bytes[random.nextInt(bytes.length)] ^= (byte) (1 << random.nextInt(8));
            ByteString changed = ByteString.copyFrom(bytes);

            assertThat(ValueText.diff(stored, changed, false))
                    .anyMatch(line -> line.startsWith("+") || line.startsWith("-"));
            if (KubernetesObject.ofProtobuf(changed) != null) {
                assertThat(shown(changed, true)).isNotEmpty();
            }
        }
    }

    @Test
    void anyStringIsReadBackAsItWas() {
        List<String> pieces =
                Splitter.on(',')
                        .splitToList(
                                "a,No,null,~,1,0x,e3,.,m,-,:,#, ,\t,\n,\n,\r,\",',\\,|,*,[,<<,\u0085,\u2028,\ufeff,\uffff,\udb40\udc67,é,"
                                        + "k".repeat(600));
        Random random = new Random(1);
        for (int round = 0; round < 3_000; round++) {
            String text =
                    random.ints(random.nextInt(6), 0, pieces.size())
                            .mapToObj(pieces::get)
                            .collect(Collectors.joining());
            YamlNode items = new YamlNode.Items(List.of(new YamlNode.Text(text)));

            String yaml =
                    YamlWriter.write(
                            new YamlNode.Mapping(new TreeMap<>(Map.of(text, items))), 1 << 20);

            assertThat(new Yaml().<Object>load(VisibleText.lines(yaml)))
                    .as(yaml)
                    .isEqualTo(Map.of(text, List.of(text)));
        }
    }
}
