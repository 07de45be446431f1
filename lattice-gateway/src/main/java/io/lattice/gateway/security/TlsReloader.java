package io.lattice.gateway.security;

import io.lattice.raft.polls.PeriodicTask;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Polls the TLS files of a node's ports every few seconds, and reloads them when they have changed
/// and are valid. It compares contents rather than modification times, which a restored or renamed
/// file may keep.
///
/// The certificate and the key are separate files, so a poll can see a half-finished rotation.
/// Invalid files are therefore reported only after two polls have found the same contents. The port
/// keeps its previous certificate and key. So it does if the new certificate has a defect for its
/// [CertificateUse] that the previous one does not have. Refused files are tried again by each poll,
/// because a certificate may become valid.
///
/// All polls run on one dedicated thread, from the first registration on. Thread-safe.
public final class TlsReloader implements AutoCloseable {
    /// The time between polls. Two intervals are far below the 30 s that a rotation may take.
    public static final Duration INTERVAL = Duration.ofSeconds(4);

    private static final Logger LOG = LoggerFactory.getLogger(TlsReloader.class);

    private final List<Watched> watched = new CopyOnWriteArrayList<>();
    private final PeriodicTask polling;
    private volatile Supplier<List<CertificateUse>> uses = List::of;

    /// A user of TLS material that is notified when valid material has been reloaded.
    @FunctionalInterface
    public interface Use {
        /// Uses this material for all subsequent connections.
        ///
        /// @throws IOException if the material cannot be used; the previous material stays in
        ///     effect
        void swap(TlsMaterial material) throws IOException;
    }

    /// Creates a reloader with no files registered.
    ///
    /// @param interval the time between polls
    public TlsReloader(Duration interval) {
        this.polling =
                PeriodicTask.onThread(
                        Thread.ofPlatform().name("lattice-tls").daemon(),
                        () -> interval,
                        this::poll,
                        e ->
                                LOG.error(
                                        "cannot check the TLS files for changes. The loaded certificates stay in use, and the node checks again by itself. If it persists, report a bug with this log.",
                                        e));
    }

    /// A factory that creates a [Use] from the initially loaded material.
    ///
    /// @param <U> the type of the created object
    @FunctionalInterface
    public interface Maker<U extends Use> {
        /// Creates the object that uses the material.
        ///
        /// @throws IOException if the material can't be used
        U make(TlsMaterial material) throws IOException;
    }

    /// Loads the TLS files of a port and registers them for polling.
    ///
    /// @param port the port's name in log messages
    /// @param maker creates the object that uses the initial material and receives each change
    /// @throws IOException if the files are invalid
    public synchronized <U extends Use> U follow(String port, TlsFiles files, Maker<U> maker)
            throws IOException {
        // Take the digest before loading, so that a change in between is detected.
        String contents = contents(files);
        TlsMaterial material = TlsMaterial.load(files);
        U use = maker.make(material);
        watched.add(new Watched(port, files, use, material, contents));
        if (watched.size() == 1) {
            polling.start();
        }
        return use;
    }

    /// Returns the material that is in use.
    public List<TlsMaterial> materials() {
        return watched.stream().map(port -> port.inUse).toList();
    }

    /// Sets what the certificates are used for. The supplier is asked for each check, because a single node
    /// may get peers.
    public void expect(Supplier<List<CertificateUse>> expected) {
        uses = expected;
    }

    /// Describes the changed files that are refused, and the defects of the certificates in use.
    public List<String> problems() {
        return watched.stream().flatMap(Watched::problems).distinct().toList();
    }

    private void poll() {
        watched.forEach(Watched::poll);
    }

    @Override
    public void close() {
        polling.stop();
    }

    /// Returns a digest of all files, or the error text if one cannot be read.
    private static String contents(TlsFiles files) {
        try {
            MessageDigest digest = MessageDigest.getInstance("SHA-256");
            for (Path file :
                    Stream.of(files.chain(), files.key(), files.ca(), files.peers().revoked())
                            .filter(Objects::nonNull)
                            .toList()) {
                byte[] bytes = Files.readAllBytes(file);
                digest.update(Integer.toString(bytes.length).getBytes(StandardCharsets.US_ASCII));
                digest.update(bytes);
            }
            return HexFormat.of().formatHex(digest.digest());
        } catch (IOException e) {
            return e.toString();
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("this Java runtime lacks SHA-256", e);
        }
    }

    /// The polling state of one port's TLS files.
    private final class Watched {
        private final String port;
        private final TlsFiles files;
        private final Use use;
        private volatile TlsMaterial inUse;

        /// The digest of the contents that are in use.
        private String accepted;

        /// The digest of the contents that the last poll found invalid.
        private String suspect = "";

        /// Why the present files are not in use, once that has been logged.
        private volatile @Nullable String refusal;

        private boolean polled;

        Watched(String port, TlsFiles files, Use use, TlsMaterial material, String contents) {
            this.inUse = material;
            this.port = port;
            this.files = files;
            this.use = use;
            this.accepted = contents;
        }

        Stream<String> problems() {
            String refused = refusal;
            return Stream.concat(
                    Stream.ofNullable(refused).map("the changed files are refused: "::concat),
                    defects(inUse).stream());
        }

        private List<String> defects(TlsMaterial material) {
            try {
                List<String> defects = new ArrayList<>();
                for (CertificateUse required : uses.get()) {
                    if (required.files().equals(files)) {
                        defects.addAll(required.defects(material));
                    }
                }
                return defects;
            } catch (IOException e) {
                return List.of(String.valueOf(e.getMessage()));
            }
        }

        /// Ports that share a certificate refuse it together. The client port would otherwise take one
        /// whose defect only the Raft port can recognize.
        private TlsMaterial loadWithoutNewDefects() throws IOException {
            TlsMaterial own = TlsMaterial.load(files);
            for (Watched user : watched) {
                if (user.files.chain().equals(files.chain())) {
                    List<String> added =
                            new ArrayList<>(
                                    user.defects(
                                            user.files.equals(files)
                                                    ? own
                                                    : TlsMaterial.load(user.files)));
                    added.removeAll(user.defects(user.inUse));
                    if (!added.isEmpty()) {
                        throw new IOException(added.getFirst());
                    }
                }
            }
            return own;
        }

        void poll() {
            if (!polled) {
                // Verifying the certificate would delay the start.
                polled = true;
                defects(inUse).forEach(defect -> LOG.warn("{}: {}", port, defect));
            }
            String found = contents(files);
            if (found.equals(accepted)) {
                suspect = "";
                refusal = null;
                return;
            }
            try {
                TlsMaterial material = loadWithoutNewDefects();
                use.swap(material);
                inUse = material;
                refusal = null;
                LOG.info(
                        "{}: certificate {} reloaded, valid until {}",
                        port,
                        files.chain(),
                        material.chain().getFirst().getNotAfter().toInstant());
                accepted = found;
            } catch (IOException | RuntimeException e) {
                if (!found.equals(suspect)) {
                    suspect = found;
                    refusal = null;
                    return;
                }
                if (refusal != null) {
                    return;
                }
                refusal = String.valueOf(e.getMessage());
                LOG.error(
                        "{}: cannot load the changed certificate, key or CA, so the previous ones stay in use: {} (correct the files, and the node loads them without a restart)",
                        port,
                        e.getMessage(),
                        e instanceof IOException ? null : e);
            }
        }
    }
}
