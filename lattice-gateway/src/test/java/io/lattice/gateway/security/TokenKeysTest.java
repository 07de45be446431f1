package io.lattice.gateway.security;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.spec.ECGenParameterSpec;
import java.util.Base64;
import java.util.List;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class TokenKeysTest {
    private static final byte[] TEXT = "text".getBytes(StandardCharsets.UTF_8);

    /// For all methods: making one takes a second.
    private static List<KeyPair> rsa;

    @TempDir Path directory;

    @BeforeAll
    static void makeRsaKeys() throws GeneralSecurityException {
        KeyPairGenerator generator = KeyPairGenerator.getInstance("RSA");
        generator.initialize(2048);
        rsa = List.of(generator.generateKeyPair(), generator.generateKeyPair());
    }

    @ParameterizedTest
    @EnumSource(SignMethod.class)
    void whatIsSignedWithTheKeyIsRight(SignMethod method) throws Exception {
        TokenKeys keys;
        if (method.family() == SignMethod.Family.HMAC) {
            keys = TokenKeys.load(method, Files.write(directory.resolve("secret"), TEXT), null);
        } else {
            KeyPair pair = pair(method, 0);
            Path privateKey = pem("PRIVATE KEY", pair.getPrivate().getEncoded());
            Path publicKey = pem("PUBLIC KEY", pair.getPublic().getEncoded());
            keys = TokenKeys.load(method, privateKey, null);
            TokenKeys shown = TokenKeys.load(method, null, publicKey);
            assertThat(shown.canSign()).isFalse();
            assertThat(shown.verify(TEXT, keys.sign(TEXT))).isTrue();
            Path other = pem("PUBLIC KEY", pair(method, 1).getPublic().getEncoded());
            assertThatThrownBy(() -> TokenKeys.load(method, privateKey, other))
                    .isInstanceOf(GeneralSecurityException.class)
                    .hasMessage("the public key does not match the private key");
        }

        byte[] signature = keys.sign(TEXT);

        assertThat(keys.verify(TEXT, signature)).isTrue();
        signature[signature.length / 2] ^= 1;
        assertThat(keys.verify(TEXT, signature)).isFalse();
        assertThat(keys.verify(TEXT, new byte[0])).isFalse();
    }

    /// The example on which other programs' makers agree.
    @Test
    void theSignatureIsTheOneOfOtherPrograms() throws Exception {
        Path secret = Files.writeString(directory.resolve("secret"), "your-256-bit-secret");
        String text =
                "eyJhbGciOiJIUzI1NiIsInR5cCI6IkpXVCJ9"
                        + ".eyJzdWIiOiIxMjM0NTY3ODkwIiwibmFtZSI6IkpvaG4gRG9lIiwiaWF0IjoxNTE2MjM5MDIyfQ";

        byte[] signature =
                TokenKeys.load(SignMethod.HS256, secret, null)
                        .sign(text.getBytes(StandardCharsets.US_ASCII));

        assertThat(Base64.getUrlEncoder().withoutPadding().encodeToString(signature))
                .isEqualTo("SflKxwRJSMeKKF2QT4fwpMeJf36POk6yJV_adQssw5c");
    }

    @Test
    void aKeyOfAnotherCurveIsRefused() throws Exception {
        Path key = pem("PRIVATE KEY", pair(SignMethod.ES256, 0).getPrivate().getEncoded());

        assertThatThrownBy(() -> TokenKeys.load(SignMethod.ES512, key, null))
                .isInstanceOf(GeneralSecurityException.class)
                .hasMessage("the key is not on the curve P-521");
    }

    /// One of two.
    private static KeyPair pair(SignMethod method, int which) throws GeneralSecurityException {
        String algorithm = method.family().keyAlgorithm();
        if (algorithm.equals("RSA")) {
            return rsa.get(which);
        }
        KeyPairGenerator generator = KeyPairGenerator.getInstance(algorithm);
        if (method.family() == SignMethod.Family.EC) {
            generator.initialize(new ECGenParameterSpec("secp" + method.bits() + "r1"));
        }
        return generator.generateKeyPair();
    }

    private Path pem(String type, byte[] content) throws Exception {
        String base64 = Base64.getMimeEncoder(64, new byte[] {'\n'}).encodeToString(content);
        return Files.writeString(
                Files.createTempFile(directory, "key", ".pem"),
                "-----BEGIN %1$s-----\n%2$s\n-----END %1$s-----\n".formatted(type, base64));
    }
}
