package io.lattice.gateway.security;

import io.lattice.raft.files.TextFiles;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.Signature;
import java.security.cert.Certificate;
import java.security.cert.CertificateException;
import java.security.cert.CertificateExpiredException;
import java.security.cert.CertificateFactory;
import java.security.cert.CertificateNotYetValidException;
import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.security.interfaces.ECPrivateKey;
import java.security.interfaces.ECPublicKey;
import java.security.interfaces.RSAPrivateKey;
import java.security.interfaces.RSAPublicKey;
import java.security.spec.ECFieldFp;
import java.security.spec.ECParameterSpec;
import java.security.spec.ECPoint;
import java.security.spec.ECPublicKeySpec;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import javax.crypto.KeyAgreement;
import org.jspecify.annotations.Nullable;

/// The certificates and private key loaded from [TlsFiles]. Loading verifies that the key belongs
/// to the leaf certificate and that the leaf is currently valid. TLS libraries accept a mismatched
/// key and then fail every handshake, so this check runs before the files are used.
///
/// @param chain the certificate chain, leaf first; never empty
/// @param key the leaf's key
/// @param ca the trusted CA certificates; if empty, any peer certificate is accepted
/// @param peers further checks of a peer's certificate
public record TlsMaterial(
        List<X509Certificate> chain, PrivateKey key, List<X509Certificate> ca, PeerCheck peers) {
    /// The type of the key stores in which TLS libraries receive the key and certificates. These
    /// stores exist only in memory, so their encryption protects nothing. The encryption of the
    /// JDK's default type would add a fifth of a second to startup.
    static final String STORE = "JKS";

    private static final String SERVER_AUTHENTICATION = "1.3.6.1.5.5.7.3.1";
    private static final String CLIENT_AUTHENTICATION = "1.3.6.1.5.5.7.3.2";

    /// Ed25519 and Ed448.
    private static final String EDWARDS = "EdDSA";

    private static final Set<String> PORT_KEYS = Set.of("RSA", "EC", EDWARDS);

    /// Matches other PEM blocks that a certificate file may contain, such as the private key.
    private static final Pattern OTHER_BLOCK =
            Pattern.compile(
                    "-----BEGIN (?![A-Z0-9 ]*(?:CERTIFICATE|PKCS7))([A-Z0-9 ]+)-----.*?-----END \\1-----",
                    Pattern.DOTALL);

    public TlsMaterial {
        chain = List.copyOf(chain);
        ca = List.copyOf(ca);
    }

    /// Identifies the TLS file that a problem was found in.
    public enum Part {
        CHAIN,
        KEY,
        CA,
        REVOKED
    }

    /// A problem with one of the TLS files: the message is one sentence that names the file.
    public record Problem(Part part, String message) {}

    /// Reads and checks the files.
    ///
    /// @throws IOException with all problems in its message
    public static TlsMaterial load(TlsFiles files) throws IOException {
        List<Problem> problems = new ArrayList<>();
        @Nullable TlsMaterial material = read(files, problems);
        if (material == null || !problems.isEmpty()) {
            throw unusable(problems);
        }
        return material;
    }

    /// Reads a command's certificate and key. Like etcdctl, it leaves the dates to the server, which
    /// may not ask for a certificate.
    ///
    /// @throws IOException with all problems in its message
    static TlsMaterial ofCommand(Path certificate, Path keyFile) throws IOException {
        List<Problem> problems = new ArrayList<>();
        List<X509Certificate> chain = certificates(Part.CHAIN, certificate, problems);
        @Nullable String pem = text(Part.KEY, keyFile, problems);
        @Nullable PrivateKey key =
                chain.isEmpty() || pem == null
                        ? null
                        : privateKey(
                                pem,
                                chain.getFirst(),
                                new TlsFiles(certificate, keyFile, null),
                                problems);
        if (key == null) {
            throw unusable(problems);
        }
        return new TlsMaterial(chain, key, List.of(), PeerCheck.NONE);
    }

    /// Reads a file with CA certificates.
    ///
    /// @throws IOException with the problem in its message
    static List<X509Certificate> authorities(Path file) throws IOException {
        List<Problem> problems = new ArrayList<>();
        List<X509Certificate> certificates = certificates(Part.CA, file, problems);
        if (!problems.isEmpty()) {
            throw unusable(problems);
        }
        return certificates;
    }

    private static IOException unusable(List<Problem> problems) {
        return new IOException(
                problems.stream()
                        .map(Problem::message)
                        .collect(Collectors.joining("; ", "TLS files: ", "")));
    }

    /// Returns the problems with the files. The list is empty if [#load(TlsFiles)] would succeed.
    public static List<Problem> problems(TlsFiles files) {
        return problems(files, false);
    }

    /// Returns the problems with using the files for a listening port. The list is empty if
    /// [PortTls] would accept them.
    public static List<Problem> portProblems(TlsFiles files) {
        return problems(files, true);
    }

    private static List<Problem> problems(TlsFiles files, boolean port) {
        List<Problem> problems = new ArrayList<>();
        @Nullable TlsMaterial material = read(files, problems);
        if (material == null && problems.isEmpty()) {
            throw new IllegalStateException(
                    "internal error: unreadable without a reason: " + files);
        }
        if (port && material != null && !material.fitsPort()) {
            problems.add(
                    new Problem(
                            Part.CHAIN, quote(files.chain()) + " has " + material.keyForPort()));
        }
        return List.copyOf(problems);
    }

    /// Returns whether the certificate allows server authentication or has no extended key usage.
    public boolean isForServers() throws IOException {
        return allows(SERVER_AUTHENTICATION);
    }

    /// Returns whether the certificate allows client authentication or has no extended key usage.
    public boolean isForClients() throws IOException {
        return allows(CLIENT_AUTHENTICATION);
    }

    private boolean allows(String usage) throws IOException {
        try {
            List<String> usages = chain.getFirst().getExtendedKeyUsage();
            return usages == null || usages.contains(usage);
        } catch (CertificateParsingException e) {
            throw new IOException(
                    "the certificate with the subject \"%s\" has a malformed extended key usage extension. Reissue that certificate."
                            .formatted(chain.getFirst().getSubjectX500Principal()),
                    e);
        }
    }

    /// Returns whether a port can use the key's algorithm. With an unsupported one, the TLS library
    /// fails every handshake.
    boolean fitsPort() {
        return PORT_KEYS.contains(key.getAlgorithm());
    }

    /// Returns whether the key is Ed25519 or Ed448.
    boolean hasEdwardsKey() {
        return key.getAlgorithm().equals(EDWARDS);
    }

    /// Describes the key for error messages about an unsupported algorithm.
    String keyForPort() {
        return "a key of algorithm "
                + key.getAlgorithm()
                + ", which is not supported for serving TLS: expected RSA, P-256, P-384, P-521 or Ed25519";
    }

    private static @Nullable TlsMaterial read(TlsFiles files, List<Problem> problems) {
        Path caFile = files.ca();
        List<X509Certificate> ca =
                caFile == null ? List.of() : certificates(Part.CA, caFile, problems);
        List<X509Certificate> chain = certificates(Part.CHAIN, files.chain(), problems);
        @Nullable String pem = text(Part.KEY, files.key(), problems);
        PeerCheck peers = peers(files.peers(), problems);
        if (chain.isEmpty()) {
            return null;
        }
        X509Certificate leaf = chain.getFirst();
        checkDates(leaf, files.chain(), problems);
        if (pem == null) {
            return null;
        }
        @Nullable PrivateKey key = privateKey(pem, leaf, files, problems);
        return key == null || (ca.isEmpty() && caFile != null)
                ? null
                : new TlsMaterial(chain, key, ca, peers);
    }

    private static PeerCheck peers(PeerRules rules, List<Problem> problems) {
        try {
            return PeerCheck.load(rules);
        } catch (IOException e) {
            problems.add(
                    new Problem(
                            Part.REVOKED,
                            "cannot read \"%s\" (%s): expected certificate revocation lists in PEM or DER format"
                                    .formatted(rules.revoked(), e)));
            return PeerCheck.NONE;
        }
    }

    private static @Nullable PrivateKey privateKey(
            String pem, X509Certificate leaf, TlsFiles files, List<Problem> problems) {
        try {
            PrivateKey key = PemKey.read(pem, leaf.getPublicKey().getAlgorithm());
            if (belongTogether(key, leaf.getPublicKey())) {
                return key;
            }
            problems.add(
                    new Problem(
                            Part.KEY,
                            "%s is not the certificate's key: it does not match the first certificate in %s"
                                    .formatted(quote(files.key()), files.chain())));
        } catch (GeneralSecurityException e) {
            problems.add(
                    new Problem(
                            Part.KEY,
                            "cannot use the key in %s (%s): expected an unencrypted private key in PEM format (PKCS#8, PKCS#1 or SEC 1), of the same algorithm as the certificate"
                                    .formatted(quote(files.key()), e.getMessage())));
        }
        return null;
    }

    private static void checkDates(X509Certificate leaf, Path file, List<Problem> problems) {
        try {
            leaf.checkValidity();
        } catch (CertificateExpiredException e) {
            problems.add(
                    new Problem(
                            Part.CHAIN,
                            "the certificate in %s expired on %s"
                                    .formatted(quote(file), leaf.getNotAfter().toInstant())));
        } catch (CertificateNotYetValidException e) {
            problems.add(
                    new Problem(
                            Part.CHAIN,
                            "the certificate in %s is not valid before %s"
                                    .formatted(quote(file), leaf.getNotBefore().toInstant())));
        }
    }

    private static List<X509Certificate> certificates(
            Part part, Path file, List<Problem> problems) {
        @Nullable String pem = text(part, file, problems);
        if (pem == null) {
            return List.of();
        }
        try {
            Collection<? extends Certificate> parsed =
                    CertificateFactory.getInstance("X.509")
                            .generateCertificates(
                                    new ByteArrayInputStream(
                                            OTHER_BLOCK
                                                    .matcher(pem)
                                                    .replaceAll("")
                                                    .getBytes(StandardCharsets.ISO_8859_1)));
            if (parsed.isEmpty()) {
                problems.add(
                        new Problem(
                                part,
                                "%s contains no certificate: expected X.509 certificates in PEM format"
                                        .formatted(quote(file))));
            }
            return parsed.stream().map(X509Certificate.class::cast).toList();
        } catch (CertificateException e) {
            problems.add(
                    new Problem(
                            part,
                            "cannot parse %s (%s): expected X.509 certificates in PEM format"
                                    .formatted(quote(file), e.getMessage())));
            return List.of();
        }
    }

    private static @Nullable String text(Part part, Path file, List<Problem> problems) {
        try {
            // PEM is ASCII, but the surrounding text may have any encoding.
            return TextFiles.read(file, StandardCharsets.ISO_8859_1);
        } catch (NoSuchFileException e) {
            problems.add(new Problem(part, quote(file) + " does not exist"));
        } catch (IOException e) {
            problems.add(new Problem(part, "cannot read %s: %s".formatted(quote(file), e)));
        }
        return null;
    }

    private static boolean belongTogether(PrivateKey key, PublicKey publicKey)
            throws GeneralSecurityException {
        if (key instanceof ECPrivateKey secret && publicKey instanceof ECPublicKey point) {
            return isPointOf(secret, point);
        }
        return (key instanceof RSAPrivateKey secret && publicKey instanceof RSAPublicKey open)
                ? secret.getModulus().equals(open.getModulus())
                : signsFor(key, publicKey);
    }

    /// Returns whether an EC public key belongs to a private key. It uses Diffie-Hellman to
    /// multiply the curve's generator by the private key, which yields the public key.
    ///
    /// The negated generator is used instead, which gives the same x coordinate. For the generator
    /// itself the JDK first builds a table, which takes longer than all other key handling at
    /// startup.
    private static boolean isPointOf(ECPrivateKey key, ECPublicKey publicKey)
            throws GeneralSecurityException {
        ECParameterSpec curve = publicKey.getParams();
        if (!key.getParams().getCurve().equals(curve.getCurve())
                || !(curve.getCurve().getField() instanceof ECFieldFp field)) {
            return false;
        }
        ECPoint generator = curve.getGenerator();
        ECPoint mirrored =
                new ECPoint(generator.getAffineX(), field.getP().subtract(generator.getAffineY()));
        KeyAgreement product = KeyAgreement.getInstance("ECDH");
        product.init(key);
        var _ =
                product.doPhase(
                        KeyFactory.getInstance("EC")
                                .generatePublic(new ECPublicKeySpec(mirrored, curve)),
                        true);
        return new BigInteger(1, product.generateSecret()).equals(publicKey.getW().getAffineX());
    }

    /// Returns whether the public key verifies a signature made with the private key.
    private static boolean signsFor(PrivateKey key, PublicKey publicKey)
            throws GeneralSecurityException {
        byte[] probe = "lattice".getBytes(StandardCharsets.US_ASCII);
        Signature signature = Signature.getInstance(publicKey.getAlgorithm());
        signature.initSign(key);
        signature.update(probe);
        byte[] signed = signature.sign();
        signature.initVerify(publicKey);
        signature.update(probe);
        return signature.verify(signed);
    }

    private static String quote(Path file) {
        return '"' + file.toString() + '"';
    }
}
