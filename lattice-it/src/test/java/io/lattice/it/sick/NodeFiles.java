package io.lattice.it.sick;

import io.lattice.statemachine.storage.FileTrees;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;

/// Finds and harms the files of one node by their kinds. A kind is a path with ID in the place of a group's id, and N in
/// that of a number.
///
/// @param roots the node's directories
public record NodeFiles(List<Path> roots) {
    /// The folders whose loss counts as a kind.
    private static final Pattern FOLDERS = Pattern.compile(".*/(ID|ID/db|snapshots|current)");

    private static final Pattern TRANSIENT =
            Pattern.compile(".*(/tmp/.*|/repaired/.*|/record/.*|\\.tmp|/LOG\\.old.*)");

    public enum Harm {
        FLIP,
        DELETE
    }

    SortedSet<String> kinds() throws IOException {
        return new TreeSet<>(byKind().keySet());
    }

    List<Harm> harmsOf(String kind) throws IOException {
        Path file = byKind().get(kind);
        return Files.isRegularFile(file) && Files.size(file) > 0
                ? List.of(Harm.values())
                : List.of(Harm.DELETE);
    }

    /// Harms the first file whose kind ends with some text, and returns it. A second flip undoes the first.
    public Path harm(String kind, Harm harm) throws IOException {
        Path file =
                byKind().entrySet().stream()
                        .filter(entry -> entry.getKey().endsWith(kind))
                        .findFirst()
                        .orElseThrow(() -> new NoSuchFileException(kind))
                        .getValue();
        if (harm == Harm.DELETE) {
            FileTrees.delete(file);
            return file;
        }
        byte[] content = Files.readAllBytes(file);
        int last = content.length - 1;
        while (last > 0 && content[last] == 0) {
            last--;
        }
        try (RandomAccessFile open = new RandomAccessFile(file.toFile(), "rw")) {
            open.seek(last / 2);
            open.write(content[last / 2] ^ 1);
        }
        return file;
    }

    boolean has(String name) throws IOException {
        return all().stream().anyMatch(path -> path.endsWith(name));
    }

    /// Lets a stopped node repair itself once more, as the manual says.
    void forgetRepair() throws IOException {
        for (Path path : all()) {
            if (path.endsWith("repaired")) {
                FileTrees.delete(path);
            }
        }
    }

    private SortedMap<String, Path> byKind() throws IOException {
        SortedMap<String, Path> kinds = new TreeMap<>();
        for (Path path : all()) {
            String kind =
                    roots.getFirst()
                            .getParent()
                            .relativize(path)
                            .toString()
                            .replaceAll("[0-9a-f-]{36}", "ID")
                            .replaceAll("\\d+", "N");
            if (!TRANSIENT.matcher(kind).matches()
                    && (Files.isRegularFile(path) || FOLDERS.matcher(kind).matches())) {
                kinds.putIfAbsent(kind, path);
            }
        }
        return kinds;
    }

    /// The files of a running node may vanish meanwhile.
    private List<Path> all() throws IOException {
        List<Path> found = new ArrayList<>(roots);
        for (int next = 0; next < found.size(); next++) {
            if (Files.isDirectory(found.get(next))) {
                found.addAll(new TreeSet<>(FileTrees.list(found.get(next))));
            }
        }
        return found;
    }
}
