package io.lattice.gateway.security;

import io.lattice.gateway.security.SignMethod.Family;
import java.io.IOException;
import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.MessageDigest;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.Signature;
import java.security.SignatureException;
import java.security.interfaces.ECKey;
import java.security.interfaces.ECPrivateKey;
import java.security.interfaces.EdECPrivateKey;
import java.security.interfaces.RSAPrivateCrtKey;
import java.security.spec.ECPoint;
import java.security.spec.ECPublicKeySpec;
import java.security.spec.InvalidKeySpecException;
import java.security.spec.RSAPublicKeySpec;
import java.security.spec.X509EncodedKeySpec;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;
import org.bouncycastle.asn1.ASN1ObjectIdentifier;
import org.bouncycastle.asn1.edec.EdECObjectIdentifiers;
import org.bouncycastle.asn1.x509.AlgorithmIdentifier;
import org.bouncycastle.asn1.x509.SubjectPublicKeyInfo;
import org.bouncycastle.asn1.x9.ECNamedCurveTable;
import org.bouncycastle.cert.X509CertificateHolder;
import org.bouncycastle.crypto.params.Ed25519PrivateKeyParameters;
import org.bouncycastle.util.encoders.DecoderException;
import org.jspecify.annotations.Nullable;

/// Holds the keys for JSON Web Tokens, and creates and verifies token signatures. Thread-safe.
public final class TokenKeys {
    private static final byte[] PROBE = "lattice".getBytes(StandardCharsets.US_ASCII);

    private final SignMethod method;
    private final byte @Nullable [] secret;
    private final @Nullable PrivateKey privateKey;
    private final @Nullable PublicKey publicKey;

    private TokenKeys(
            SignMethod method,
            byte @Nullable [] secret,
            @Nullable PrivateKey privateKey,
            @Nullable PublicKey publicKey) {
        this.method = method;
        this.secret = secret;
        this.privateKey = privateKey;
        this.publicKey = publicKey;
    }

    /// Loads the keys for a signature algorithm.
    ///
    /// @param privateKey a PEM file, or for HMAC a file with the raw secret. If null, tokens can
    ///     only be verified
    /// @param publicKey a PEM file with a public key or a certificate. If null, the public key is
    ///     derived from the private key
    /// @throws GeneralSecurityException if the keys do not match the algorithm or each other; the
    ///     message says why
    public static TokenKeys load(
            SignMethod method, @Nullable Path privateKey, @Nullable Path publicKey)
            throws IOException, GeneralSecurityException {
        if (method.family() == Family.HMAC) {
            byte[] secret = privateKey == null ? new byte[0] : Files.readAllBytes(privateKey);
            if (secret.length == 0) {
                throw new InvalidKeySpecException(
                        "the private key file, which holds the HMAC secret, is not set or is empty");
            }
            return new TokenKeys(method, secret, null, null);
        }
        PrivateKey own =
                privateKey == null
                        ? null
                        : PemKey.read(read(privateKey), method.family().keyAlgorithm());
        PublicKey given = publicKey == null ? null : publicKey(method, read(publicKey));
        if (own == null && given == null) {
            throw new InvalidKeySpecException("neither a private nor a public key is set");
        }
        PublicKey shown = given != null || own == null ? given : publicOf(own);
        TokenKeys keys = new TokenKeys(method, null, own, shown);
        keys.requireCurve();
        if (own != null && !keys.verify(PROBE, trySigning(method, own))) {
            throw new InvalidKeySpecException("the public key does not match the private key");
        }
        return keys;
    }

    private static byte[] trySigning(SignMethod method, PrivateKey key)
            throws GeneralSecurityException {
        try {
            return sign(method, key, PROBE);
        } catch (SignatureException e) {
            throw new InvalidKeySpecException("the private key is damaged and cannot sign", e);
        }
    }

    private static String read(Path file) throws IOException {
        return Files.readString(file, StandardCharsets.ISO_8859_1);
    }

    private void requireCurve() throws InvalidKeySpecException {
        if (publicKey instanceof ECKey key
                && key.getParams().getCurve().getField().getFieldSize() != method.bits()) {
            throw new InvalidKeySpecException("the key is not on the curve P-" + method.bits());
        }
    }

    private static PublicKey publicKey(SignMethod method, String pem)
            throws GeneralSecurityException {
        try {
            SubjectPublicKeyInfo info =
                    switch (PemObjects.first(pem)) {
                        case SubjectPublicKeyInfo key -> key;
                        case X509CertificateHolder holder -> holder.getSubjectPublicKeyInfo();
                        case null, default ->
                                throw new InvalidKeySpecException(
                                        "the public key file contains no public key or certificate");
                    };
            return KeyFactory.getInstance(method.family().keyAlgorithm())
                    .generatePublic(new X509EncodedKeySpec(info.getEncoded()));
        } catch (IOException | DecoderException e) {
            throw new InvalidKeySpecException("the public key file is not valid PEM", e);
        }
    }

    private static PublicKey publicOf(PrivateKey key) throws GeneralSecurityException {
        return switch (key) {
            case RSAPrivateCrtKey rsa ->
                    KeyFactory.getInstance("RSA")
                            .generatePublic(
                                    new RSAPublicKeySpec(
                                            rsa.getModulus(), rsa.getPublicExponent()));
            case ECPrivateKey ec -> publicOf(ec);
            case EdECPrivateKey ed -> publicOf(ed);
            default ->
                    throw new InvalidKeySpecException(
                            "the public key cannot be derived from this private key, so it must be set too");
        };
    }

    private static PublicKey publicOf(ECPrivateKey key) throws GeneralSecurityException {
        int bits = key.getParams().getCurve().getField().getFieldSize();
        var curve = ECNamedCurveTable.getByName("P-" + bits);
        if (curve == null) {
            throw new InvalidKeySpecException("the key is on an unsupported curve");
        }
        var point = curve.getG().multiply(key.getS()).normalize();
        BigInteger x = point.getAffineXCoord().toBigInteger();
        BigInteger y = point.getAffineYCoord().toBigInteger();
        return KeyFactory.getInstance("EC")
                .generatePublic(new ECPublicKeySpec(new ECPoint(x, y), key.getParams()));
    }

    private static PublicKey publicOf(EdECPrivateKey key) throws GeneralSecurityException {
        byte[] seed =
                key.getBytes()
                        .orElseThrow(() ->
                                new InvalidKeySpecException("the private key cannot be read"));
        ASN1ObjectIdentifier type = EdECObjectIdentifiers.id_Ed25519;
        byte[] shown = new Ed25519PrivateKeyParameters(seed).generatePublicKey().getEncoded();
        try {
            return KeyFactory.getInstance("Ed25519")
                    .generatePublic(
                            new X509EncodedKeySpec(
                                    new SubjectPublicKeyInfo(new AlgorithmIdentifier(type), shown)
                                            .getEncoded()));
        } catch (IOException e) {
            throw new InvalidKeySpecException("the public key cannot be encoded", e);
        }
    }

    /// Returns the algorithm that signs tokens. Incoming tokens must use the same one.
    public SignMethod method() {
        return method;
    }

    /// Returns bytes that are equal for the keys that accept the same tokens.
    public byte[] fingerprint() {
        return publicKey == null ? sign(PROBE) : publicKey.getEncoded();
    }

    /// Returns whether there is a key to sign with.
    public boolean canSign() {
        return secret != null || privateKey != null;
    }

    /// Signs a text.
    ///
    /// @throws IllegalStateException unless [#canSign]
    public byte[] sign(byte[] text) {
        try {
            if (secret != null) {
                return mac(secret, text);
            }
            if (privateKey == null) {
                throw new IllegalStateException("there is only a public key");
            }
            return sign(method, privateKey, text);
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("signing failed with a key that worked before", e);
        }
    }

    private static byte[] sign(SignMethod method, PrivateKey key, byte[] text)
            throws GeneralSecurityException {
        Signature signature = method.newSignature();
        signature.initSign(key);
        signature.update(text);
        return signature.sign();
    }

    private byte[] mac(byte[] key, byte[] text) throws GeneralSecurityException {
        Mac mac = Mac.getInstance(method.algorithm());
        mac.init(new SecretKeySpec(key, method.algorithm()));
        return mac.doFinal(text);
    }

    /// Returns whether a signature is valid. A malformed signature yields false.
    public boolean verify(byte[] text, byte[] signed) {
        try {
            if (secret != null) {
                return MessageDigest.isEqual(mac(secret, text), signed);
            }
            Signature signature = method.newSignature();
            signature.initVerify(publicKey);
            signature.update(text);
            return signature.verify(signed);
        } catch (GeneralSecurityException e) {
            return false;
        }
    }
}
