package io.lattice.raft.powercut;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// The files of a process that is gone, as a power cut at the instant of its end could have left them.
///
/// What was synced is there. Of each file that was written after its last sync, any pages are new and the others old, and it may have
/// its old length. Of each folder, files that came, went or changed their names after its last sync may have done so or not, each
/// for itself; a file that replaces another does so at once.
///
/// Syncs are noted by a [SyncRecorder], or by [#noteAllSynced]: `dN` lists the folder with inode N, `iN` is the file's content, and
/// `pN` a link that keeps the inode from being used again.
public final class PowerCut {
    private static final int PAGE_BYTES = 4096;

    private final Path notes;
    private final long root;
    private final Map<Long, Map<String, Long>> before = new HashMap<>();
    private final Map<Long, Map<String, Long>> after = new HashMap<>();
    private final Map<Long, Path> files = new HashMap<>();

    private record Name(long folder, String name) {}

    /// @param root what the process wrote below this folder
    /// @param notes what it synced of that
    public PowerCut(Path root, Path notes) throws IOException {
        this.notes = notes;
        this.root = inode(root);
        try (Stream<Path> tree = Files.walk(root)) {
            for (Path path : (Iterable<Path>) tree::iterator) {
                if (Files.isDirectory(path)) {
                    after.put(inode(path), list(path));
                } else {
                    files.put(inode(path), path);
                }
            }
        }
        try (Stream<Path> noted = Files.list(notes)) {
            for (Path note : (Iterable<Path>) noted::iterator) {
                String name = note.getFileName().toString();
                if (name.startsWith("d")) {
                    before.put(Long.parseLong(name.substring(1)), entries(note));
                }
            }
        }
    }

    /// Takes all that is below `root` as synced.
    public static void noteAllSynced(Path root, Path notes) throws IOException {
        Files.createDirectories(notes);
        try (Stream<Path> tree = Files.walk(root)) {
            for (Path path : (Iterable<Path>) tree::iterator) {
                long inode = inode(path);
                if (Files.isDirectory(path)) {
                    List<String> lines = new ArrayList<>();
                    list(path).forEach((name, of) -> lines.add(of + " " + name));
                    Files.write(notes.resolve("d" + inode), lines);
                } else {
                    Files.copy(
                            path, notes.resolve("i" + inode), StandardCopyOption.REPLACE_EXISTING);
                    Path pin = notes.resolve("p" + inode);
                    if (Files.notExists(pin)) {
                        Files.createLink(pin, path);
                    }
                }
            }
        }
    }

    private static long inode(Path path) throws IOException {
        return (Long) Files.getAttribute(path, "unix:ino");
    }

    private static Map<String, Long> list(Path folder) throws IOException {
        Map<String, Long> entries = new HashMap<>();
        try (Stream<Path> found = Files.list(folder)) {
            for (Path path : (Iterable<Path>) found::iterator) {
                entries.put(path.getFileName().toString(), inode(path));
            }
        }
        return entries;
    }

    private static Map<String, Long> entries(Path note) throws IOException {
        Map<String, Long> entries = new HashMap<>();
        for (String line : Files.readAllLines(note)) {
            int space = line.indexOf(' ');
            entries.put(line.substring(space + 1), Long.parseLong(line.substring(0, space)));
        }
        return entries;
    }

    /// Makes one of the possible states.
    ///
    /// @param target a folder that doesn't exist
    public void leave(Path target, Choices reached) throws IOException {
        Map<Long, Map<String, Long>> folders = new HashMap<>();
        names(reached)
                .forEach((name, inode) ->
                        folders.computeIfAbsent(name.folder(), _ -> new TreeMap<>())
                                .put(name.name(), inode));
        place(root, target, folders, new HashMap<>(), reached);
    }

    private static Map<Long, Set<Name>> links(Map<Long, Map<String, Long>> folders) {
        Map<Long, Set<Name>> links = new HashMap<>();
        folders.forEach((folder, entries) ->
                entries.forEach((name, inode) ->
                        links.computeIfAbsent(inode, _ -> new HashSet<>())
                                .add(new Name(folder, name))));
        return links;
    }

    /// Which inode each name has.
    private Map<Name, Long> names(Choices reached) {
        Map<Long, Set<Name>> old = links(before);
        Map<Long, Set<Name>> now = links(after);
        Map<Name, Long> kept = new HashMap<>();
        Map<Name, Long> come = new HashMap<>();
        Map<Long, Name> movedFrom = new HashMap<>();
        Set<Long> inodes = new TreeSet<>(old.keySet());
        inodes.addAll(now.keySet());
        for (long inode : inodes) {
            Set<Name> from = old.getOrDefault(inode, Set.of());
            Set<Name> to = now.getOrDefault(inode, Set.of());
            List<Name> gone = from.stream().filter(name -> !to.contains(name)).toList();
            List<Name> added = to.stream().filter(name -> !from.contains(name)).toList();
            from.stream().filter(to::contains).forEach(name -> kept.put(name, inode));
            if (!gone.isEmpty() && !added.isEmpty()) {
                if (reached.next()) {
                    added.forEach(name -> come.put(name, inode));
                    movedFrom.put(inode, gone.getFirst());
                } else {
                    gone.forEach(name -> kept.put(name, inode));
                }
                continue;
            }
            for (Name name : gone) {
                // One that was replaced goes when the other comes.
                if (isTaken(name) || !reached.next()) {
                    kept.put(name, inode);
                }
            }
            for (Name name : added) {
                if (reached.next()) {
                    come.put(name, inode);
                }
            }
        }
        come.forEach((name, inode) -> {
            Long there = kept.get(name);
            Name from = movedFrom.get(inode);
            if (there == null || !isFolder(there)) {
                kept.put(name, inode);
            } else if (from != null) {
                // A folder makes room first.
                kept.put(from, inode);
            }
        });
        return kept;
    }

    private boolean isTaken(Name name) {
        return after.getOrDefault(name.folder(), Map.of()).containsKey(name.name());
    }

    private boolean isFolder(long inode) {
        return after.containsKey(inode) || before.containsKey(inode);
    }

    private void place(
            long folder,
            Path target,
            Map<Long, Map<String, Long>> folders,
            Map<Long, Path> placed,
            Choices reached)
            throws IOException {
        Files.createDirectories(target);
        for (var entry : folders.getOrDefault(folder, Map.of()).entrySet()) {
            long inode = entry.getValue();
            Path path = target.resolve(entry.getKey());
            Path same = placed.get(inode);
            if (isFolder(inode)) {
                place(inode, path, folders, placed, reached);
            } else if (same != null) {
                Files.createLink(path, same);
            } else {
                Files.write(path, content(inode, reached));
                placed.put(inode, path);
            }
        }
    }

    private static byte[] read(@Nullable Path file) throws IOException {
        return file == null || Files.notExists(file) ? new byte[0] : Files.readAllBytes(file);
    }

    private byte[] content(long inode, Choices reached) throws IOException {
        byte[] synced = read(notes.resolve("i" + inode));
        byte[] written = read(files.getOrDefault(inode, notes.resolve("p" + inode)));
        if (written.length < synced.length && reached.next()) {
            synced = Arrays.copyOf(synced, written.length);
        }
        byte[] left = Arrays.copyOf(synced, Math.max(synced.length, written.length));
        int length = synced.length;
        for (int from = 0; from < written.length; from += PAGE_BYTES) {
            int to = Math.min(from + PAGE_BYTES, written.length);
            if (!Arrays.equals(left, from, to, written, from, to) && reached.next()) {
                System.arraycopy(written, from, left, from, to - from);
                length = Math.max(length, to);
            }
        }
        return length < left.length && !reached.next() ? Arrays.copyOf(left, length) : left;
    }
}
