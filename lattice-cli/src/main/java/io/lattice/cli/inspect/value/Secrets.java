package io.lattice.cli.inspect.value;

import com.google.protobuf.ByteString;
import java.util.List;
import java.util.regex.Pattern;

/// Recognizes the values that stay hidden until the user asks for them: Kubernetes' Secrets, all
/// values in a folder `secrets/`, and values that contain a private key in PEM.
public final class Secrets {
    private static final Pattern FOLDER = Pattern.compile("(^|/)secrets/");

    /// The end of a PEM label, and its three alignments in base64, as a kubeconfig has it.
    private static final List<String> PRIVATE_KEY_MARKS =
            List.of(
                    "PRIVATE KEY-----",
                    "PRIVATE KEY BLOCK-----",
                    "UFJJVkFURSBLRVktLS0t",
                    "UklWQVRFIEtFWS0tLS0t",
                    "SVZBVEUgS0VZLS0t");

    /// How every Secret begins in protobuf, even if the rest of it is damaged.
    private static final ByteString SECRET_START =
            KubernetesObject.MAGIC.concat(ByteString.copyFromUtf8("\n\f\n\2v1\22\6Secret"));

    private Secrets() {}

    public static boolean isSecret(ByteString key, ByteString value) {
        if (value.startsWith(SECRET_START) || FOLDER.matcher(key.toStringUtf8()).find()) {
            return true;
        }
        String text = value.toStringUtf8();
        if (PRIVATE_KEY_MARKS.stream().anyMatch(text::contains)) {
            return true;
        }
        JsonLayout json = JsonLayout.parse(text);
        return json != null && json.type().equals("v1 Secret");
    }
}
