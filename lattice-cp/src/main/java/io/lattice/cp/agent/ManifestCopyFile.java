package io.lattice.cp.agent;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.lattice.cp.document.ManifestDocuments;
import io.lattice.cp.manifest.Sha256;
import io.lattice.proto.manifest.ManifestCopy;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.Arrays;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/// Stores a copy of the last valid manifest (the cluster's tenants and Raft groups) in a node's
/// data directory, so that the node can start while the control plane is unreachable. Updates are
/// atomic: a crash leaves either the old or the new copy.
///
/// The file consists of one line with the SHA-256 of the remaining bytes, followed by a
/// [ManifestCopy]. Only the agent's thread uses this class.
final class ManifestCopyFile {
    /// The file's name. [io.lattice.cp.agent.CpAgent] exposes it to code that manages the
    /// directory.
    static final String NAME = "MANIFEST";

    private static final int DIGEST_CHARACTERS = 71;

    /// Compensates for the kernel's uptime, which is rounded down to hundredths of a second at both
    /// ends of an interval.
    private static final long ROUNDING_MS = 10;

    private final Path file;
    private final UptimeClock clock;

    ManifestCopyFile(Path directory, UptimeClock clock) {
        this.file = directory.resolve(NAME);
        this.clock = clock;
    }

    /// The contents of the file.
    ///
    /// @param age the time since the control plane confirmed the documents, or null if unknown
    /// @param revision the control plane's revision at that time, or 0 if unknown
    record Loaded(ManifestDocuments documents, long revision, @Nullable Duration age) {}

    /// Replaces the copy.
    ///
    /// @param age the time since the control plane confirmed the documents
    void store(ManifestDocuments documents, long revision, Duration age) throws IOException {
        UptimeClock.Instant now = clock.now();
        ManifestCopy.Builder copy =
                ManifestCopy.newBuilder()
                        .setDigest(documents.digest())
                        .setConfirmedRevision(revision)
                        .setBootId(now.bootId())
                        .setConfirmedUptimeMs(now.uptimeMs() - age.toMillis())
                        .setConfirmedWallMs(now.wallMs() - age.toMillis());
        documents
                .canonical()
                .forEach((key, json) ->
                        copy.addDocuments(
                                ManifestCopy.Document.newBuilder()
                                        .setKey(key)
                                        .setValue(ByteString.copyFromUtf8(json))));
        byte[] content = copy.build().toByteArray();
        write((Sha256.tagged(content) + "\n").getBytes(StandardCharsets.US_ASCII), content);
    }

    private void write(byte[] line, byte[] content) throws IOException {
        Path directory = directory();
        Files.createDirectories(directory);
        Path scratch = directory.resolve(NAME + ".new");
        try (FileChannel out =
                FileChannel.open(
                        scratch,
                        StandardOpenOption.CREATE,
                        StandardOpenOption.TRUNCATE_EXISTING,
                        StandardOpenOption.WRITE)) {
            writeFully(out, ByteBuffer.wrap(line));
            writeFully(out, ByteBuffer.wrap(content));
            out.force(true);
        }
        Files.move(
                scratch, file, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
        try (FileChannel entry = FileChannel.open(directory, StandardOpenOption.READ)) {
            entry.force(true);
        }
    }

    private static void writeFully(FileChannel out, ByteBuffer bytes) throws IOException {
        while (bytes.hasRemaining()) {
            if (out.write(bytes) < 0) {
                throw new IOException("cannot write any more bytes to the file");
            }
        }
    }

    private Path directory() {
        Path directory = file.getParent();
        if (directory == null) {
            throw new UncheckedIOException(new IOException(file + " has no directory"));
        }
        return directory;
    }

    /// Reads the copy, or returns null if there is none.
    ///
    /// @throws IOException if the file cannot be read or differs from what was stored
    @Nullable Loaded load() throws IOException {
        if (Files.notExists(file)) {
            return null;
        }
        byte[] bytes = Files.readAllBytes(file);
        if (bytes.length <= DIGEST_CHARACTERS || bytes[DIGEST_CHARACTERS] != '\n') {
            throw new IOException(file + " is damaged: it does not begin with a digest");
        }
        String digest = new String(bytes, 0, DIGEST_CHARACTERS, StandardCharsets.US_ASCII);
        byte[] content = Arrays.copyOfRange(bytes, DIGEST_CHARACTERS + 1, bytes.length);
        if (!Sha256.tagged(content).equals(digest)) {
            throw new IOException(
                    "%s is damaged: its content has the digest %s, but it was saved with %s"
                            .formatted(file, Sha256.tagged(content), digest));
        }
        ManifestCopy copy = parse(content);
        Map<String, ByteString> values = new TreeMap<>();
        copy.getDocumentsList()
                .forEach(document -> values.put(document.getKey(), document.getValue()));
        return switch (ManifestDocuments.parse(values)) {
            case ManifestDocuments.Outcome.Good(ManifestDocuments documents) -> {
                if (!documents.digest().equals(copy.getDigest())) {
                    throw new IOException(
                            "%s was written by another version of Lattice: this version computes the digest %s for its manifest, but the file says %s"
                                    .formatted(file, documents.digest(), copy.getDigest()));
                }
                yield new Loaded(documents, copy.getConfirmedRevision(), age(copy));
            }
            case ManifestDocuments.Outcome.Refused refused ->
                    throw new IOException(
                            file + " holds an invalid manifest: " + refused.problems());
        };
    }

    private ManifestCopy parse(byte[] content) throws IOException {
        try {
            return ManifestCopy.parseFrom(content);
        } catch (InvalidProtocolBufferException e) {
            throw new IOException(file + " is damaged", e);
        }
    }

    /// Returns the copy's age by the machine's uptime, or null if the copy is from another boot.
    /// The wall clock can raise the age, to cover time that the uptime misses. It never lowers the
    /// age, because it may have been set back.
    private @Nullable Duration age(ManifestCopy copy) throws IOException {
        UptimeClock.Instant now = clock.now();
        long byUptime = now.uptimeMs() - copy.getConfirmedUptimeMs();
        if (!now.bootId().equals(copy.getBootId()) || byUptime < 0) {
            return null;
        }
        long byWall = now.wallMs() - copy.getConfirmedWallMs();
        return Duration.ofMillis(Math.max(byUptime, byWall) + ROUNDING_MS);
    }
}
