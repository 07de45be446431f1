package io.lattice.gateway.security;

import java.io.IOException;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.PrivateKey;
import java.security.spec.InvalidKeySpecException;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.Base64;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// Reads a PEM private key in any of the three formats that openssl writes: PKCS#8, PKCS#1 for RSA,
/// and SEC 1 for elliptic curves.
final class PemKey {
    private static final Pattern BLOCK =
            Pattern.compile(
                    "-----BEGIN ([A-Z0-9 ]*PRIVATE KEY)-----(.*?)-----END \\1-----",
                    Pattern.DOTALL);

    private static final Pattern WHITE_SPACE = Pattern.compile("\\s+");

    private static final Set<String> FORMS =
            Set.of("PRIVATE KEY", "RSA PRIVATE KEY", "EC PRIVATE KEY");

    private PemKey() {}

    /// Reads the first private key in a PEM text and ignores the surrounding content.
    ///
    /// @param algorithm the JCA name of the algorithm of the certificate's key
    /// @throws GeneralSecurityException if there is no such key; the message says why
    static PrivateKey read(String pem, String algorithm) throws GeneralSecurityException {
        Matcher block = BLOCK.matcher(pem);
        if (!block.find()) {
            throw new InvalidKeySpecException("the file contains no private key");
        }
        // PKCS#8 marks encryption in the block type, and the older formats in a header.
        if (block.group().contains("ENCRYPTED")) {
            throw new InvalidKeySpecException("the private key is encrypted");
        }
        String form = block.group(1);
        if (!FORMS.contains(form)) {
            throw new InvalidKeySpecException(
                    "the private key has the form "
                            + form
                            + "; convert it with openssl pkcs8 -topk8 -nocrypt");
        }
        try {
            return KeyFactory.getInstance(algorithm)
                    .generatePrivate(new PKCS8EncodedKeySpec(pkcs8(form, block.group(2))));
        } catch (IllegalStateException | IllegalArgumentException e) {
            throw new InvalidKeySpecException("the private key is not valid base64", e);
        } catch (IOException | InvalidKeySpecException e) {
            throw new InvalidKeySpecException("not a private key of algorithm " + algorithm, e);
        }
    }

    private static byte[] pkcs8(String form, String content) throws IOException {
        return form.equals("PRIVATE KEY")
                ? Base64.getDecoder().decode(WHITE_SPACE.matcher(content).replaceAll(""))
                : PemObjects.pkcs8(form, content);
    }
}
