package io.lattice.cli.inspect.value;

import com.google.protobuf.ByteString;
import io.lattice.proto.console.VersionView;
import io.lattice.proto.console.VersionsQuery;
import io.lattice.proto.inspect.KeyVersion;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;

/// Turns a value into text for people: JSON is indented, a Kubernetes object becomes YAML, and
/// bytes that are not UTF-8 become a hex dump. Control characters are escaped.
public final class ValueText {
    /// A longer text is cut.
    static final int CHARS_MAX = 200_000;

    private static final Pattern CONTROL = Pattern.compile("[\\p{Cc}&&[^\t\r\n]]");
    private static final Pattern NOT_CRLF = Pattern.compile("\r(?!\n)|(?<!\r)\n");

    private ValueText() {}

    /// Describes a version of the query's key, without its diff.
    public static VersionView.Builder of(VersionsQuery query, KeyVersion version) {
        ByteString value = version.getKv().getValue();
        VersionView.Builder view =
                VersionView.newBuilder().setVersion(version).setValueBytes(value.size());
        if (!version.hasKv()) {
            return view;
        }
        Rendering rendering = Rendering.of(value, query.getManagedFields());
        view.setKind(rendering.kind());
        if (!query.getReveal() && Secrets.isSecret(query.getKey(), value)) {
            view.getVersionBuilder().getKvBuilder().clearValue();
            return view.setFormat(VersionView.Format.HIDDEN);
        }
        String text = rendering.text();
        int end = Math.min(text.length(), CHARS_MAX);
        if (end < text.length() && Character.isLowSurrogate(text.charAt(end))) {
            end--;
        }
        String reason = uneditableReason(value);
        return view.setFormat(rendering.format())
                .setText(text.substring(0, end))
                .setCut(end < text.length() || !rendering.whole())
                .setFolded(rendering.folded())
                .setEditable(reason.isEmpty())
                .setUneditableReason(reason);
    }

    /// Returns why the console's editor could not keep a value exactly, or an empty string.
    private static String uneditableReason(ByteString value) {
        if (value.startsWith(KubernetesObject.MAGIC)) {
            return "it is stored as protobuf; use kubectl edit";
        }
        if (!value.isValidUtf8()) {
            return "it is not UTF-8";
        }
        String text = value.toStringUtf8();
        if (CONTROL.matcher(text).find()) {
            return "it has control characters";
        }
        return text.contains("\r") && NOT_CRLF.matcher(text).find()
                ? "its lines do not all end with LF or all with CRLF"
                : "";
    }

    /// Returns the lines of a diff. Only equal bytes are called the same: if the texts do not show
    /// a difference, `managedFields` are compared too, and then the bytes.
    public static List<String> diff(ByteString before, ByteString after, boolean managedFields) {
        if (before.equals(after)) {
            return List.of("@@ the value is the same @@");
        }
        Rendering old = Rendering.of(before, managedFields);
        Rendering now = Rendering.of(after, managedFields);
        if (old.isComparable() && now.isComparable()) {
            if (!old.text().equals(now.text())) {
                return LineDiff.of(old.text(), now.text());
            }
            if (old.folded() || now.folded()) {
                return diff(before, after, true);
            }
        }
        return HexDump.diff(before, after);
    }

    /// Returns whether a value contains a text, as it is stored or as it is shown. The case of
    /// letters is ignored.
    public static boolean contains(ByteString value, String text) {
        String wanted = text.toLowerCase(Locale.ROOT);
        if (value.toStringUtf8().toLowerCase(Locale.ROOT).contains(wanted)) {
            return true;
        }
        if (!value.isValidUtf8() && !value.startsWith(KubernetesObject.MAGIC)) {
            return false;
        }
        return Rendering.of(value, false).text().toLowerCase(Locale.ROOT).contains(wanted);
    }
}
