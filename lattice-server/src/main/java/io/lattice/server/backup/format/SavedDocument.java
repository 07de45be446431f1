package io.lattice.server.backup.format;

import io.lattice.server.backup.objects.BadObjectException;
import io.lattice.server.backup.objects.ObjectStore;
import io.lattice.server.backup.objects.Upload;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;

/// A gzipped copy of a document that a restore needs, and that no Raft group of the cluster stores.
///
/// @param number orders the copies
/// @param fingerprint identifies the content and the key that encrypts the copy
public record SavedDocument(
        Kind kind, long number, String life, String fingerprint, String random) {

    /// The folder of the copies. No tenant can have this name.
    static final String FOLDER = "_manifest";

    private static final int BYTES_MAX = 64 << 20;

    /// What a document contains.
    public enum Kind {
        /// A control plane's manifest, as a file for `lattice cp apply`.
        MANIFEST,

        /// The `NameRecords` of the tenants that have left, as JSON.
        NAMES;

        /// Returns the word with which the objects' names begin.
        public String word() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    /// Returns the copies in a location, oldest first.
    public static List<SavedDocument> list(ObjectStore store, Kind kind) throws IOException {
        List<String> names = new ArrayList<>();
        store.list(FOLDER, "", entry -> names.add(entry.name()));
        return Notes.matching(names, Notes.pattern(kind.word(), Notes.NUMBER, Notes.ID, Notes.ID))
                .map(parts ->
                        new SavedDocument(
                                kind,
                                Long.parseLong(parts.group(1)),
                                parts.group(2),
                                parts.group(3),
                                parts.group(4)))
                .sorted(
                        Comparator.comparingLong(SavedDocument::number)
                                .thenComparing(SavedDocument::random))
                .toList();
    }

    /// Stores a copy.
    public static void write(
            ObjectStore store, Kind kind, long number, String life, String fingerprint, String file)
            throws IOException {
        try (Upload upload =
                store.create(
                        new SavedDocument(kind, number, life, fingerprint, Notes.random())
                                .path())) {
            var _ = Gzip.upload(upload, out -> out.write(file.getBytes(StandardCharsets.UTF_8)));
        }
    }

    /// Returns the document.
    public String read(ObjectStore store) throws IOException {
        byte[] file = Gzip.read(path(), store.open(path()), in -> in.readNBytes(BYTES_MAX + 1));
        if (file.length > BYTES_MAX) {
            throw new BadObjectException(
                    path(),
                    "is damaged: it unpacks to more than %d bytes. Put back an intact copy of this object. Or move it out of the backup location and run the command again, which then reads the previously saved version, if there is one. That version may lack later revocations and erasures, so check the access rules before clients connect."
                            .formatted(BYTES_MAX));
        }
        return new String(file, StandardCharsets.UTF_8);
    }

    public String path() {
        return "%s/%s-%s-%s-%s-%s"
                .formatted(FOLDER, kind.word(), number, life, fingerprint, random);
    }
}
