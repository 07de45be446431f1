package io.lattice.gateway.security;

import java.io.IOException;
import java.io.StringReader;
import org.bouncycastle.openssl.PEMKeyPair;
import org.bouncycastle.openssl.PEMParser;
import org.bouncycastle.util.encoders.DecoderException;
import org.jspecify.annotations.Nullable;

/// Parses the PEM formats that the JDK cannot read, using Bouncy Castle.
///
/// Bouncy Castle's jars are signed, so loading the first class from one adds a quarter of a second
/// to startup. Classes that need this parser only occasionally must therefore not refer to any
/// Bouncy Castle type themselves, not even an exception.
final class PemObjects {
    private PemObjects() {}

    /// Converts a private key from PKCS#1 or SEC 1 to PKCS#8.
    ///
    /// @param form the block type from the BEGIN line
    /// @throws IllegalStateException if the content isn't base64
    static byte[] pkcs8(String form, String content) throws IOException {
        // The parser needs the BEGIN and END markers on lines of their own.
        String lines =
                "-----BEGIN %1$s-----\n%2$s\n-----END %1$s-----\n".formatted(form, content.strip());
        return switch (first(lines)) {
            case PEMKeyPair pair -> pair.getPrivateKeyInfo().getEncoded();
            case null, default -> throw new IOException("the PEM block is not a key");
        };
    }

    /// Returns the first object in a PEM text, or null if there is none.
    ///
    /// @throws DecoderException if it isn't base64
    /// @throws IOException if it is malformed in another way; wraps the library's various
    ///     exceptions
    static @Nullable Object first(String pem) throws IOException {
        try (PEMParser parser = new PEMParser(new StringReader(pem))) {
            return parser.readObject();
        } catch (DecoderException e) {
            throw e;
        } catch (RuntimeException e) {
            throw new IOException("the PEM block is damaged", e);
        }
    }
}
