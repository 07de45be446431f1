package io.lattice.cli.inspect.value;

import com.google.common.io.Resources;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URL;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;

/// The fields of Kubernetes' built-in kinds, from the resource `kubernetes-fields.txt`. The script
/// `scripts/kubernetes/fields` generates it, and its head explains the format. Thread-safe.
final class KubernetesFields {
    private static final Pattern FIELD =
            Pattern.compile("(\\d+):([^:]*):(\\[]|\\{}|)([^ ?!]+)([?!]?)");

    /// Every kind begins with its metadata, also one that is newer than the table.
    private static final List<Field> OF_UNKNOWN_KIND =
            List.of(new Field(1, "metadata", Shape.SINGLE, "meta/v1.ObjectMeta", false, false));

    private static final Map<String, String> LINES = load();
    private static final Map<String, List<Field>> PARSED = new ConcurrentHashMap<>();

    enum Shape {
        SINGLE,
        LIST,
        MAP
    }

    /// A field of a message.
    ///
    /// @param name empty if the field's own fields appear in its place
    /// @param type a scalar type, or a message such as `apps/v1.DeploymentSpec`
    /// @param omitsZero whether a zero value means that the field is not set
    /// @param nullIfAbsent whether the API shows an absent field as null
    record Field(
            int number,
            String name,
            Shape shape,
            String type,
            boolean omitsZero,
            boolean nullIfAbsent) {}

    private KubernetesFields() {}

    /// Returns the fields of a message such as `apps/v1.Deployment`.
    static List<Field> of(String message) {
        String line = LINES.get(message);
        if (line == null) {
            return OF_UNKNOWN_KIND;
        }
        return PARSED.computeIfAbsent(
                message,
                _ -> FIELD.matcher(line).results().map(match -> parse(message, match)).toList());
    }

    private static Field parse(String message, MatchResult match) {
        Shape shape =
                switch (match.group(3)) {
                    case "[]" -> Shape.LIST;
                    case "{}" -> Shape.MAP;
                    default -> Shape.SINGLE;
                };
        String type = match.group(4);
        if (Character.isUpperCase(type.charAt(0))) {
            type = message.substring(0, message.lastIndexOf('.') + 1) + type;
        }
        return new Field(
                Integer.parseInt(match.group(1)),
                match.group(2),
                shape,
                type,
                match.group(5).equals("?"),
                match.group(5).equals("!"));
    }

    private static Map<String, String> load() {
        Map<String, String> lines = new HashMap<>();
        URL table = Resources.getResource(KubernetesFields.class, "kubernetes-fields.txt");
        try {
            for (String line : Resources.readLines(table, StandardCharsets.UTF_8)) {
                if (!line.startsWith("#")) {
                    lines.put(line.split(" ", 2)[0], line);
                }
            }
        } catch (IOException e) {
            throw new UncheckedIOException("the names of Kubernetes' fields cannot be read", e);
        }
        return Map.copyOf(lines);
    }
}
