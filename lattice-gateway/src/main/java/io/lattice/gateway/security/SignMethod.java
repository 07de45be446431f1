package io.lattice.gateway.security;

import java.security.GeneralSecurityException;
import java.security.Signature;
import java.security.spec.MGF1ParameterSpec;
import java.security.spec.PSSParameterSpec;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;

/// The signature algorithms for JSON Web Tokens, named as in RFC 7518 and RFC 8037.
public enum SignMethod {
    HS256(Family.HMAC, "HmacSHA256", 256),
    HS384(Family.HMAC, "HmacSHA384", 384),
    HS512(Family.HMAC, "HmacSHA512", 512),
    RS256(Family.RSA, "SHA256withRSA", 256),
    RS384(Family.RSA, "SHA384withRSA", 384),
    RS512(Family.RSA, "SHA512withRSA", 512),
    PS256(Family.RSA_PSS, "RSASSA-PSS", 256),
    PS384(Family.RSA_PSS, "RSASSA-PSS", 384),
    PS512(Family.RSA_PSS, "RSASSA-PSS", 512),
    ES256(Family.EC, "SHA256withECDSAinP1363Format", 256),
    ES384(Family.EC, "SHA384withECDSAinP1363Format", 384),
    ES512(Family.EC, "SHA512withECDSAinP1363Format", 521),
    EDDSA(Family.ED25519, "Ed25519", 256);

    /// A family of signature algorithms, which determines the type of key.
    enum Family {
        HMAC("HMAC"),
        RSA("RSA"),
        RSA_PSS("RSA"),
        EC("EC"),
        ED25519("Ed25519");

        private final String keyAlgorithm;

        Family(String keyAlgorithm) {
            this.keyAlgorithm = keyAlgorithm;
        }

        /// Returns the JCA name of the key algorithm.
        String keyAlgorithm() {
            return keyAlgorithm;
        }
    }

    private final Family family;
    private final String algorithm;
    private final int bits;

    /// Defines a signature algorithm.
    ///
    /// @param algorithm the JCA name
    /// @param bits the size of the hash, or of the curve for ECDSA
    SignMethod(Family family, String algorithm, int bits) {
        this.family = family;
        this.algorithm = algorithm;
        this.bits = bits;
    }

    /// Returns the names of all algorithms, as they appear in tokens.
    public static List<String> names() {
        return Arrays.stream(values()).map(SignMethod::text).toList();
    }

    /// Returns the algorithm with this name, as it appears in tokens.
    public static Optional<SignMethod> of(String name) {
        return Arrays.stream(values()).filter(method -> method.text().equals(name)).findFirst();
    }

    /// Returns the name as it appears in a token's `alg` header.
    public String text() {
        return this == EDDSA ? "EdDSA" : name();
    }

    Family family() {
        return family;
    }

    String algorithm() {
        return algorithm;
    }

    int bits() {
        return bits;
    }

    Signature newSignature() throws GeneralSecurityException {
        Signature signature = Signature.getInstance(algorithm);
        if (family == Family.RSA_PSS) {
            String hash = "SHA-" + bits;
            signature.setParameter(
                    new PSSParameterSpec(
                            hash, "MGF1", new MGF1ParameterSpec(hash), bits / Byte.SIZE, 1));
        }
        return signature;
    }
}
