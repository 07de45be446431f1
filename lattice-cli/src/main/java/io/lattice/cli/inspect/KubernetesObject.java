package io.lattice.cli.inspect;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.UnknownFieldSet;
import io.lattice.gateway.audit.VisibleText;
import io.lattice.server.time.Moments;
import java.time.Instant;
import java.util.HexFormat;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// An object in the protobuf encoding of Kubernetes' API server. It is read without its schema.
/// [KubernetesFields] names the common fields, and the others are shown by their numbers.
final class KubernetesObject {
    private static final Logger LOG = LoggerFactory.getLogger(KubernetesObject.class);

    private static final ByteString MAGIC = ByteString.copyFromUtf8("k8s\0");
    private static final int DEPTH_MAX = 24;
    private static final int HEX_BYTES_MAX = 64;

    private final String apiVersion;
    private final String kind;
    private final UnknownFieldSet fields;
    private final StringBuilder text = new StringBuilder();

    private KubernetesObject(String apiVersion, String kind, UnknownFieldSet fields) {
        this.apiVersion = apiVersion;
        this.kind = kind;
        this.fields = fields;
    }

    /// Returns the object in a value, or null if there is none.
    static @Nullable KubernetesObject parse(ByteString value) {
        UnknownFieldSet envelope =
                value.startsWith(MAGIC) ? message(value.substring(MAGIC.size())) : null;
        if (envelope == null) {
            return null;
        }
        UnknownFieldSet type = message(bytes(envelope, 1));
        UnknownFieldSet fields = message(bytes(envelope, 2));
        return type == null || fields == null
                ? null
                : new KubernetesObject(
                        bytes(type, 1).toStringUtf8(), bytes(type, 2).toStringUtf8(), fields);
    }

    /// Returns the API version and the kind.
    String type() {
        return apiVersion + " " + kind;
    }

    /// Returns the fields in the manner of YAML. Empty strings and messages are left out.
    String text() {
        text.setLength(0);
        line(0, "apiVersion", apiVersion);
        line(0, "kind", kind);
        add(0, kind, fields);
        return text.toString().stripTrailing();
    }

    private static @Nullable UnknownFieldSet message(ByteString bytes) {
        try {
            UnknownFieldSet fields = UnknownFieldSet.parseFrom(bytes);
            return fields.asMap().values().stream()
                            .allMatch(field -> field.getGroupList().isEmpty())
                    ? fields
                    : null;
        } catch (InvalidProtocolBufferException e) {
            LOG.trace("some bytes are not a message", e);
            return null;
        }
    }

    private static ByteString bytes(UnknownFieldSet message, int number) {
        List<ByteString> values = message.getField(number).getLengthDelimitedList();
        return values.isEmpty() ? ByteString.EMPTY : values.getLast();
    }

    private void add(int depth, String type, UnknownFieldSet message) {
        message.asMap()
                .forEach((number, values) -> {
                    KubernetesFields.Field field = KubernetesFields.of(type, number, depth == 0);
                    for (long value : values.getVarintList()) {
                        if (value != 0 || !field.type().isEmpty()) {
                            line(
                                    depth,
                                    field.name(),
                                    field.type().equals("bool")
                                            ? Boolean.toString(value != 0)
                                            : Long.toString(value));
                        }
                    }
                    values.getFixed32List()
                            .forEach(value -> line(depth, field.name(), value.toString()));
                    values.getFixed64List()
                            .forEach(value -> line(depth, field.name(), value.toString()));
                    if (field.type().equals("map")) {
                        section(
                                depth,
                                field.name(),
                                () ->
                                        values.getLengthDelimitedList()
                                                .forEach(entry -> addEntry(depth + 1, entry)));
                    } else {
                        values.getLengthDelimitedList().forEach(value -> add(depth, field, value));
                    }
                });
    }

    private void addEntry(int depth, ByteString bytes) {
        UnknownFieldSet entry =
                Objects.requireNonNullElse(message(bytes), UnknownFieldSet.getDefaultInstance());
        ByteString value = bytes(entry, 2);
        // A quantity is a message with one string.
        UnknownFieldSet quantity = isText(value) ? null : message(value);
        boolean wrapped = quantity != null && quantity.asMap().keySet().equals(Set.of(1));
        line(
                depth,
                bytes(entry, 1).toStringUtf8(),
                scalar(wrapped && quantity != null ? bytes(quantity, 1) : value));
    }

    private void add(int depth, KubernetesFields.Field field, ByteString value) {
        if (value.isEmpty()) {
            return;
        }
        boolean scalar =
                field.type().equals("string")
                        || (field.type().isEmpty() && isText(value))
                        || depth >= DEPTH_MAX;
        UnknownFieldSet message = scalar ? null : message(value);
        if (message == null) {
            line(depth, field.name(), scalar(value));
        } else if (field.type().equals("time") && !message.getField(1).getVarintList().isEmpty()) {
            long second = message.getField(1).getVarintList().getLast();
            line(
                    depth,
                    field.name(),
                    Moments.format(Math.clamp(second, 0, Instant.MAX.getEpochSecond())));
        } else {
            section(depth, field.name(), () -> add(depth + 1, field.type(), message));
        }
    }

    /// A message usually begins with a control character, which is the tag of one of its first fields.
    private static boolean isText(ByteString value) {
        return value.isEmpty()
                || (value.isValidUtf8()
                        && (value.byteAt(0) & 0xff) >= ' '
                        && value.toStringUtf8()
                                .chars()
                                .allMatch(c -> c >= ' ' || c == '\n' || c == '\t' || c == '\r'));
    }

    private static String scalar(ByteString value) {
        if (value.isValidUtf8()) {
            return value.toStringUtf8();
        }
        return "0x"
                + HexFormat.of()
                        .formatHex(
                                value.substring(0, Math.min(value.size(), HEX_BYTES_MAX))
                                        .toByteArray())
                + (value.size() > HEX_BYTES_MAX ? "… (%d bytes)".formatted(value.size()) : "");
    }

    /// Adds a heading with its content, unless there is no content.
    private void section(int depth, String name, Runnable content) {
        int before = text.length();
        line(depth, name, "");
        int headed = text.length();
        content.run();
        if (text.length() == headed && headed <= ValueText.CHARS_MAX) {
            text.setLength(before);
        }
    }

    private void line(int depth, String name, String value) {
        if (text.length() > ValueText.CHARS_MAX) {
            return;
        }
        text.repeat("  ", depth).append(VisibleText.line(name)).append(':');
        if (value.contains("\n")) {
            text.append(" |");
            value.lines()
                    .takeWhile(_ -> text.length() <= ValueText.CHARS_MAX)
                    .forEach(part -> text.append('\n').repeat("  ", depth + 1).append(part));
        } else if (!value.isEmpty()) {
            text.append(' ').append(value);
        }
        text.append('\n');
    }
}
