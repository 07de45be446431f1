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
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Polls the TLS files of a node's ports every few seconds, and reloads them when they have changed
/// and are valid. It compares contents rather than modification times, which a restored or renamed
/// file may keep.
///
/// The certificate and the key are separate files, so a poll can see a half-finished rotation.
/// Invalid files are therefore reported only after two polls have found the same contents. The port
/// keeps its previous certificate and key.
///
/// All polls run on one dedicated thread. Files must be registered before [#start].
public final class TlsReloader implements AutoCloseable {
    /// The time between polls. Two intervals are far below the 30 s that a rotation may take.
    public static final Duration INTERVAL = Duration.ofSeconds(4);

    private static final Logger LOG = LoggerFactory.getLogger(TlsReloader.class);

    private final List<Watched> watched = new ArrayList<>();
    private final PeriodicTask polling;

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
    public <U extends Use> U follow(String port, TlsFiles files, Maker<U> maker)
            throws IOException {
        // Take the digest before loading, so that a change in between is detected.
        String contents = contents(files);
        TlsMaterial material = TlsMaterial.load(files);
        U use = maker.make(material);
        watched.add(new Watched(port, files, use, material, contents));
        return use;
    }

    /// Returns the material that is in use. Any thread may call it once all files are registered.
    public List<TlsMaterial> materials() {
        return watched.stream().map(port -> port.inUse).toList();
    }

    /// Starts polling.
    public void start() {
        if (!watched.isEmpty()) {
            polling.start();
        }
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
    private static final class Watched {
        private final String port;
        private final TlsFiles files;
        private final Use use;
        private volatile TlsMaterial inUse;

        /// The digest of the contents that were last accepted or reported as invalid.
        private String settled;

        /// The digest of the contents that the last poll found invalid.
        private String suspect = "";

        Watched(String port, TlsFiles files, Use use, TlsMaterial material, String contents) {
            this.inUse = material;
            this.port = port;
            this.files = files;
            this.use = use;
            this.settled = contents;
        }

        void poll() {
            String found = contents(files);
            if (found.equals(settled)) {
                suspect = "";
                return;
            }
            try {
                TlsMaterial material = TlsMaterial.load(files);
                use.swap(material);
                inUse = material;
                LOG.info(
                        "{}: certificate {} reloaded, valid until {}",
                        port,
                        files.chain(),
                        material.chain().getFirst().getNotAfter().toInstant());
                settled = found;
            } catch (IOException | RuntimeException e) {
                if (!found.equals(suspect)) {
                    suspect = found;
                    return;
                }
                settled = found;
                LOG.error(
                        "{}: cannot load the changed certificate, key or CA, so the previous ones stay in use: {} (correct the files, and the node loads them without a restart)",
                        port,
                        e.getMessage(),
                        e instanceof IOException ? null : e);
            }
        }
    }
}
