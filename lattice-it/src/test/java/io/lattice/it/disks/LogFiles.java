package io.lattice.it.disks;

import io.lattice.it.cluster.NodeSpec;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/// Looks at a node's Raft log as files, without the product's help. A method may throw while the
/// node renames or deletes a segment.
record LogFiles(NodeSpec node) {
    private List<Path> files(String prefix) throws IOException {
        try (Stream<Path> tree = Files.walk(node.directory().resolve("wal"))) {
            return tree.filter(file -> file.getFileName().toString().startsWith(prefix)).toList();
        }
    }

    /// Returns the index of each segment's first entry, in ascending order.
    List<Long> starts() throws IOException {
        return files("log_").stream()
                .map(file -> file.getFileName().toString().replaceAll("^\\D*(\\d+).*", "$1"))
                .map(Long::valueOf)
                .sorted()
                .toList();
    }

    /// Returns whether the open segment has a text.
    boolean newestHas(String text) throws IOException {
        return content("log_inprogress_").contains(text);
    }

    /// Returns the bytes of all segments, one for each character.
    String content() throws IOException {
        return content("log_");
    }

    private String content(String prefix) throws IOException {
        StringBuilder content = new StringBuilder();
        for (Path file : files(prefix)) {
            content.append(Files.readString(file, StandardCharsets.ISO_8859_1));
        }
        return content.toString();
    }
}
