package io.lattice.cli.inspect;

import com.google.gson.Gson;
import com.google.gson.GsonBuilder;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParseException;
import com.google.gson.JsonPrimitive;
import com.google.gson.Strictness;
import com.google.protobuf.ByteString;
import io.lattice.gateway.audit.VisibleText;
import io.lattice.proto.console.VersionView;
import io.lattice.proto.inspect.KeyVersion;
import java.util.HexFormat;
import java.util.StringJoiner;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Turns a value into text for people: JSON is indented, a Kubernetes object becomes a tree of
/// fields, and bytes that are not UTF-8 become a hex dump. Control characters are escaped.
final class ValueText {
    private static final Logger LOG = LoggerFactory.getLogger(ValueText.class);

    /// A longer text is cut.
    static final int CHARS_MAX = 200_000;

    private static final int HEX_BYTES_MAX = 16 << 10;
    private static final int HEX_LINE_BYTES = 16;
    private static final Pattern SECRET_KEY = Pattern.compile("(^|/)secrets/");
    private static final Gson GSON =
            new GsonBuilder()
                    .setStrictness(Strictness.STRICT)
                    .setPrettyPrinting()
                    .serializeNulls()
                    .disableHtmlEscaping()
                    .create();

    private ValueText() {}

    /// Describes a version, without its diff.
    ///
    /// @param reveal whether to show the value of a Secret
    static VersionView.Builder of(ByteString key, KeyVersion version, boolean reveal) {
        ByteString value = version.getKv().getValue();
        VersionView.Builder view =
                VersionView.newBuilder().setVersion(version).setValueBytes(value.size());
        if (!version.hasKv()) {
            return view;
        }
        String text = describe(value, view);
        if (!reveal
                && (view.getKind().equals("v1 Secret")
                        || SECRET_KEY.matcher(key.toStringUtf8()).find())) {
            view.getVersionBuilder().getKvBuilder().clearValue();
            return view.setFormat(VersionView.Format.HIDDEN).clearEditable().clearCut();
        }
        if (text.length() > CHARS_MAX) {
            view.setCut(true);
            text =
                    text.substring(
                            0,
                            Character.isHighSurrogate(text.charAt(CHARS_MAX - 1))
                                    ? CHARS_MAX - 1
                                    : CHARS_MAX);
        }
        return view.setText(VisibleText.lines(text));
    }

    /// Returns the text of a value, and notes its format in the view.
    private static String describe(ByteString value, VersionView.Builder view) {
        KubernetesObject object = KubernetesObject.parse(value);
        if (object != null) {
            view.setFormat(VersionView.Format.KUBERNETES).setKind(VisibleText.line(object.type()));
            return object.text();
        }
        if (!value.isValidUtf8()) {
            view.setFormat(VersionView.Format.BINARY).setCut(value.size() > HEX_BYTES_MAX);
            return hex(value.substring(0, Math.min(value.size(), HEX_BYTES_MAX)));
        }
        String text = value.toStringUtf8();
        view.setEditable(VisibleText.lines(text).equals(text));
        JsonElement json = json(text);
        if (json == null) {
            return text;
        }
        if (json instanceof JsonObject fields
                && fields.get("apiVersion") instanceof JsonPrimitive api
                && fields.get("kind") instanceof JsonPrimitive kind) {
            view.setKind(VisibleText.line(api.getAsString() + " " + kind.getAsString()));
        }
        view.setFormat(VersionView.Format.JSON);
        return GSON.toJson(json);
    }

    /// Parses an object or an array, or returns null. The indentation of a longer text could fill
    /// the heap.
    private static @Nullable JsonElement json(String text) {
        String start = text.stripLeading();
        if (text.length() > CHARS_MAX || !(start.startsWith("{") || start.startsWith("["))) {
            return null;
        }
        try {
            return GSON.fromJson(text, JsonElement.class);
        } catch (JsonParseException e) {
            LOG.trace("a value is not JSON", e);
            return null;
        }
    }

    private static String hex(ByteString value) {
        StringJoiner lines = new StringJoiner("\n");
        for (int at = 0; at < value.size(); at += HEX_LINE_BYTES) {
            byte[] bytes =
                    value.substring(at, Math.min(value.size(), at + HEX_LINE_BYTES)).toByteArray();
            StringBuilder line =
                    new StringBuilder(
                            "%06x  %-47s  "
                                    .formatted(at, HexFormat.ofDelimiter(" ").formatHex(bytes)));
            for (byte b : bytes) {
                line.append(b >= ' ' && b <= '~' ? (char) b : '.');
            }
            lines.add(line);
        }
        return lines.toString();
    }
}
