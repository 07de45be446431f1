package io.lattice.cli.inspect;

import com.google.common.base.Splitter;
import com.google.common.io.Resources;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/// The names of common fields of Kubernetes' objects, from the resource `kubernetes-fields.txt`.
final class KubernetesFields {
    private static final Field METADATA = new Field("metadata", "ObjectMeta");
    private static final Map<String, Field> FIELDS = load();

    /// A field of a message.
    ///
    /// @param type a message's name, `string`, `int`, `bool`, `time` or `map`; empty if it is not known
    record Field(String name, String type) {}

    private KubernetesFields() {}

    /// Returns a field. One that is not known has its number as its name.
    ///
    /// @param outermost whether the message is the object itself
    static Field of(String type, int number, boolean outermost) {
        return outermost && number == 1
                ? METADATA
                : FIELDS.getOrDefault(type + " " + number, new Field(Integer.toString(number), ""));
    }

    private static Map<String, Field> load() {
        Map<String, Field> fields = new HashMap<>();
        try {
            for (String line :
                    Resources.readLines(
                            Resources.getResource(KubernetesFields.class, "kubernetes-fields.txt"),
                            StandardCharsets.UTF_8)) {
                List<String> words = Splitter.on(' ').omitEmptyStrings().splitToList(line);
                for (int i = 1; i < words.size() && !line.startsWith("#"); i++) {
                    List<String> parts = Splitter.on(':').splitToList(words.get(i));
                    fields.put(
                            words.getFirst() + " " + parts.getFirst(),
                            new Field(parts.get(1), parts.size() > 2 ? parts.get(2) : "string"));
                }
            }
        } catch (IOException e) {
            throw new UncheckedIOException("the names of Kubernetes' fields cannot be read", e);
        }
        return Map.copyOf(fields);
    }
}
