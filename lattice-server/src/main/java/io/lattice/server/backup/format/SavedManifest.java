package io.lattice.server.backup.format;

import io.lattice.server.backup.objects.BadObjectException;
import io.lattice.server.backup.objects.ObjectStore;
import io.lattice.server.backup.objects.Upload;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.regex.Pattern;

/// A copy of a control plane's manifest. It is a gzipped file for `lattice cp apply`.
///
/// @param number orders the copies
/// @param fingerprint identifies the manifest and the key that encrypts the copy
public record SavedManifest(long number, String life, String fingerprint, String random) {

    /// The folder of the copies. No tenant can have this name.
    static final String FOLDER = "_manifest";

    private static final Pattern NAME = Notes.pattern("manifest", Notes.NUMBER, Notes.ID, Notes.ID);
    private static final int BYTES_MAX = 64 << 20;

    /// Returns the copies in a location, oldest first.
    public static List<SavedManifest> list(ObjectStore store) throws IOException {
        List<String> names = new ArrayList<>();
        store.list(FOLDER, "", entry -> names.add(entry.name()));
        return Notes.matching(names, NAME)
                .map(parts ->
                        new SavedManifest(
                                Long.parseLong(parts.group(1)),
                                parts.group(2),
                                parts.group(3),
                                parts.group(4)))
                .sorted(
                        Comparator.comparingLong(SavedManifest::number)
                                .thenComparing(SavedManifest::random))
                .toList();
    }

    /// Stores a copy.
    public static void write(
            ObjectStore store, long number, String life, String fingerprint, String file)
            throws IOException {
        try (Upload upload =
                store.create(new SavedManifest(number, life, fingerprint, Notes.random()).path())) {
            var _ = Gzip.upload(upload, out -> out.write(file.getBytes(StandardCharsets.UTF_8)));
        }
    }

    /// Returns the manifest's file.
    public String read(ObjectStore store) throws IOException {
        byte[] file = Gzip.read(path(), store.open(path()), in -> in.readNBytes(BYTES_MAX + 1));
        if (file.length > BYTES_MAX) {
            throw new BadObjectException(
                    path(), "is damaged: it has more than " + BYTES_MAX + " bytes");
        }
        return new String(file, StandardCharsets.UTF_8);
    }

    public String path() {
        return "%s/manifest-%s-%s-%s-%s".formatted(FOLDER, number, life, fingerprint, random);
    }
}
