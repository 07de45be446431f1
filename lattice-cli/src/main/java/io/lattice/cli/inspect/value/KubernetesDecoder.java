package io.lattice.cli.inspect.value;

import com.google.protobuf.ByteString;
import java.io.IOException;
import java.time.DateTimeException;
import java.time.Instant;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeFormatterBuilder;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Converts Kubernetes' protobuf messages to the form in which its API shows them. A field that
/// [KubernetesFields] lacks, or whose content does not fit its type, appears under its number.
final class KubernetesDecoder {
    private static final Logger LOG = LoggerFactory.getLogger(KubernetesDecoder.class);

    private static final int DEPTH_MAX = 32;
    private static final DateTimeFormatter MICROSECONDS =
            new DateTimeFormatterBuilder().appendInstant(6).toFormatter(Locale.ROOT);

    private KubernetesDecoder() {}

    /// Decodes a message such as `apps/v1.Deployment`.
    ///
    /// @throws IOException if the bytes are not a message
    static YamlNode.Mapping decode(String type, ByteString bytes) throws IOException {
        return message(KubernetesFields.of(type), bytes, "field ", 0);
    }

    /// Decodes the fields of a message.
    ///
    /// @param unnamed what precedes the number of a field without a name
    private static YamlNode.Mapping message(
            List<KubernetesFields.Field> fields, ByteString bytes, String unnamed, int depth)
            throws IOException {
        if (depth > DEPTH_MAX) {
            throw new IOException("the object is nested more than " + DEPTH_MAX + " levels deep");
        }
        WireMessage message = new WireMessage(bytes);
        SortedMap<String, YamlNode> entries = new TreeMap<>();
        for (KubernetesFields.Field field : fields) {
            List<WireMessage.Value> values = message.take(field.number());
            try {
                entries.putAll(entriesOf(field, values, unnamed, depth + 1));
            } catch (IOException | DateTimeException | ArithmeticException e) {
                LOG.trace("the field {} does not fit its type", field.name(), e);
                entries.put(unnamed + field.number(), guessAll(values, depth + 1));
            }
        }
        message.rest()
                .forEach((number, values) ->
                        entries.put(unnamed + number, guessAll(values, depth + 1)));
        return new YamlNode.Mapping(entries);
    }

    private static Map<String, YamlNode> entriesOf(
            KubernetesFields.Field field, List<WireMessage.Value> values, String unnamed, int depth)
            throws IOException {
        if (values.isEmpty()) {
            return field.nullIfAbsent() ? Map.of(field.name(), YamlNode.NULL) : Map.of();
        }
        if (field.name().isEmpty()) {
            ByteString inlined = WireMessage.single(values).bytes();
            String path = unnamed + field.number() + ".";
            return message(KubernetesFields.of(field.type()), inlined, path, depth).entries();
        }
        return switch (field.shape()) {
            case LIST -> Map.of(field.name(), list(field.type(), values, depth));
            case MAP -> Map.of(field.name(), map(field.type(), values, depth));
            case SINGLE -> {
                WireMessage.Value value = WireMessage.single(values);
                YamlNode node = value(field.type(), value, depth);
                yield field.omitsZero() && value.isZero() ? Map.of() : Map.of(field.name(), node);
            }
        };
    }

    private static YamlNode list(String type, List<WireMessage.Value> values, int depth)
            throws IOException {
        List<YamlNode> items = new ArrayList<>();
        for (WireMessage.Value value : values) {
            items.add(value(type, value, depth));
        }
        return new YamlNode.Items(items);
    }

    private static YamlNode map(String type, List<WireMessage.Value> values, int depth)
            throws IOException {
        SortedMap<String, YamlNode> entries = new TreeMap<>();
        for (WireMessage.Value value : values) {
            WireMessage entry = new WireMessage(value.bytes());
            ByteString key = entry.takeBytes(1);
            List<WireMessage.Value> content = entry.take(2);
            entry.requireAllTaken();
            YamlNode node =
                    content.isEmpty()
                            ? YamlNode.NULL
                            : value(type, WireMessage.single(content), depth);
            if (!key.isValidUtf8() || entries.put(key.toStringUtf8(), node) != null) {
                throw new IOException("a map has a key that is repeated or is not text");
            }
        }
        return new YamlNode.Mapping(entries);
    }

    private static YamlNode value(String type, WireMessage.Value value, int depth)
            throws IOException {
        return switch (type) {
            case "string" -> text(value.bytes());
            case "int" -> number(value.number());
            case "bool" -> new YamlNode.Literal(Boolean.toString(value.number() != 0));
            case "bytes" -> new YamlNode.Encoded(value.bytes());
            case "time" -> unwrap(value, time -> time(time, DateTimeFormatter.ISO_INSTANT));
            case "microtime" -> unwrap(value, time -> time(time, MICROSECONDS));
            case "quantity" -> unwrap(value, quantity -> text(quantity.takeBytes(1)));
            case "strings" -> unwrap(value, strings -> list("string", strings.take(1), depth));
            case "json" -> unwrap(value, raw -> json(raw.takeBytes(1)));
            case "intorstring" -> unwrap(value, KubernetesDecoder::intOrString);
            default -> message(KubernetesFields.of(type), value.bytes(), "field ", depth);
        };
    }

    /// Reads a message that the API shows as a single value.
    private interface Unwrapper {
        YamlNode read(WireMessage message) throws IOException;
    }

    private static YamlNode unwrap(WireMessage.Value value, Unwrapper unwrapper)
            throws IOException {
        WireMessage message = new WireMessage(value.bytes());
        YamlNode node = unwrapper.read(message);
        message.requireAllTaken();
        return node;
    }

    private static YamlNode time(WireMessage time, DateTimeFormatter format) throws IOException {
        if (time.rest().isEmpty()) {
            return YamlNode.NULL;
        }
        Instant instant = Instant.ofEpochSecond(time.takeNumber(1), time.takeNumber(2));
        return new YamlNode.Text(format.format(instant));
    }

    private static YamlNode intOrString(WireMessage message) throws IOException {
        YamlNode number = number(message.takeNumber(2));
        YamlNode text = text(message.takeBytes(3));
        return message.takeNumber(1) == 0 ? number : text;
    }

    private static YamlNode json(ByteString raw) {
        if (raw.isEmpty()) {
            return YamlNode.NULL;
        }
        JsonLayout json = raw.isValidUtf8() ? JsonLayout.parse(raw.toStringUtf8()) : null;
        YamlNode node = json == null ? null : json.toYaml();
        return node == null ? text(raw) : node;
    }

    private static YamlNode number(long value) {
        return new YamlNode.Literal(Long.toString(value));
    }

    private static YamlNode text(ByteString bytes) {
        return bytes.isValidUtf8()
                ? new YamlNode.Text(bytes.toStringUtf8())
                : new YamlNode.Literal(
                        "!!binary " + Base64.getEncoder().encodeToString(bytes.toByteArray()));
    }

    private static YamlNode guessAll(List<WireMessage.Value> values, int depth) {
        List<YamlNode> items = values.stream().map(value -> guess(value, depth)).toList();
        return items.size() == 1 ? items.getFirst() : new YamlNode.Items(items);
    }

    /// Decodes a value of an unknown type.
    private static YamlNode guess(WireMessage.Value value, int depth) {
        ByteString bytes = value.delimited();
        if (bytes == null) {
            return number(value.scalar());
        }
        if (bytes.isValidUtf8() && YamlWriter.isPrintable(bytes.toStringUtf8())) {
            return text(bytes);
        }
        try {
            return message(List.of(), bytes, "field ", depth);
        } catch (IOException e) {
            LOG.trace("some bytes are not a message", e);
            return text(bytes);
        }
    }
}
