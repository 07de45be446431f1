package io.lattice.cli.recovery;

import com.google.protobuf.ByteString;
import io.lattice.statemachine.storage.FileTrees;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.stream.Stream;

/// The files of a directory, kept in memory.
record Image(Map<Path, ByteString> files) {
    static final Image EMPTY = new Image(Map.of());

    /// Leaves out the large files that RocksDB only writes.
    static Image of(Path directory) throws IOException {
        Map<Path, ByteString> files = new HashMap<>();
        try (Stream<Path> all = Files.walk(directory)) {
            for (Path file : all.filter(Files::isRegularFile).toList()) {
                String name = file.getFileName().toString();
                if (!name.startsWith("LOG") && !name.startsWith("OPTIONS")) {
                    files.put(
                            directory.relativize(file),
                            ByteString.copyFrom(Files.readAllBytes(file)));
                }
            }
        }
        return new Image(files);
    }

    void putInto(Path directory) throws IOException {
        FileTrees.delete(directory);
        Files.createDirectories(directory);
        for (Path folder :
                files.keySet().stream()
                        .map(file -> directory.resolve(file).getParent())
                        .distinct()
                        .toList()) {
            Files.createDirectories(folder);
        }
        for (Map.Entry<Path, ByteString> file : files.entrySet()) {
            Files.write(directory.resolve(file.getKey()), file.getValue().toByteArray());
        }
    }
}
