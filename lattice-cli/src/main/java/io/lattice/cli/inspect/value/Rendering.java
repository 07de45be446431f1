package io.lattice.cli.inspect.value;

import com.google.protobuf.ByteString;
import io.lattice.gateway.audit.VisibleText;
import io.lattice.proto.console.VersionView;

/// A value as text, with its control characters escaped. Different values may have the same text.
///
/// @param kind the API version and the kind of a Kubernetes object, or empty
/// @param whole whether the text reaches the end of the value
/// @param folded whether `managedFields` are left out
record Rendering(
        VersionView.Format format, String kind, String text, boolean whole, boolean folded) {
    /// Indentation can multiply the size of a value, so it stops here.
    private static final int CHARS_MAX = 4 << 20;

    private static final int HEX_BYTES_MAX = 16 << 10;

    static Rendering of(ByteString value, boolean managedFields) {
        KubernetesObject object = KubernetesObject.ofProtobuf(value);
        if (object != null) {
            return ofObject(object, managedFields);
        }
        if (!value.isValidUtf8()) {
            String dump = HexDump.of(value.substring(0, Math.min(value.size(), HEX_BYTES_MAX)));
            return new Rendering(
                    VersionView.Format.BINARY, "", dump, value.size() <= HEX_BYTES_MAX, false);
        }
        String text = value.toStringUtf8();
        JsonLayout json = JsonLayout.parse(text);
        if (json == null) {
            return ofText(VersionView.Format.TEXT, "", text, false);
        }
        object = KubernetesObject.ofJson(json);
        return object == null
                ? ofText(VersionView.Format.JSON, json.type(), json.indented(CHARS_MAX), false)
                : ofObject(object, managedFields);
    }

    private static Rendering ofObject(KubernetesObject object, boolean managedFields) {
        YamlNode.Mapping fields = managedFields ? object.fields() : object.folded();
        return ofText(
                VersionView.Format.KUBERNETES,
                object.type(),
                YamlWriter.write(fields, CHARS_MAX),
                !fields.equals(object.fields()));
    }

    private static Rendering ofText(
            VersionView.Format format, String kind, String text, boolean folded) {
        return new Rendering(
                format,
                VisibleText.line(kind),
                VisibleText.lines(text),
                text.length() <= CHARS_MAX,
                folded);
    }

    /// Returns whether a diff of lines can show every change of the content.
    boolean isComparable() {
        return whole && format != VersionView.Format.BINARY;
    }
}
