package io.lattice.it.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lattice.it.Needs;
import io.lattice.it.cluster.Command;
import io.lattice.server.backup.objects.Location;
import io.lattice.server.backup.objects.ObjectStore;
import io.lattice.server.backup.objects.S3Options;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class FolderContractTest extends ObjectStoreContract {
    @TempDir Path directory;

    @Override
    ObjectStore open(String root) throws IOException {
        return new Location.Folder(directory.resolve(root)).open(S3Options.NONE, Map.of());
    }

    @Override
    long unfinishedUploads() throws IOException {
        try (Stream<Path> files = Files.walk(directory)) {
            return files.filter(file -> file.toString().endsWith(".tmp")).count();
        }
    }

    @Test
    @Tag(Needs.ROOT)
    void aFullFolderIsNamedAndKeepsNothingOfTheUpload() throws IOException {
        run("mount", "-t", "tmpfs", "-o", "size=1m", "none", directory.toString());
        try {
            assertThatThrownBy(() -> write(store, "line/large", random(2 << 20)))
                    .hasMessage(
                            "cannot write %s/line/large: No space left on device",
                            directory.resolve(root));

            assertThat(unfinishedUploads()).isZero();
            write(store, "line/small", random(1 << 19));
        } finally {
            run("umount", "-l", directory.toString());
        }
    }

    @Test
    @Tag(Needs.ROOT)
    void aReadOnlyFolderIsNamedAndCanBeRead() throws IOException {
        run("mount", "-t", "tmpfs", "none", directory.toString());
        try {
            write(store, "line/old", random(5));
            run("mount", "-o", "remount,ro", directory.toString());

            assertThatThrownBy(() -> write(store, "line/new", random(5)))
                    .hasMessage(
                            "cannot write %s/line/new: Read-only file system",
                            directory.resolve(root));
            assertThatThrownBy(() -> store.delete("line/old"))
                    .hasMessageEndingWith("Read-only file system");
            assertThat(read(store, "line/old")).isEqualTo(random(5));
        } finally {
            run("umount", "-l", directory.toString());
        }
    }

    @ParameterizedTest
    @CsvSource({"755, 700", "770, 770", "2770, 2770", "2755, 2750"})
    void onlyASharedRootPassesItsGroupsAccessOn(String given, String expected) throws IOException {
        Path folder = Files.createDirectories(directory.resolve(root));
        run("chmod", given, folder.toString());

        write(store, "tenant/line/object", random(5));

        for (String inner : List.of("tenant", "tenant/line")) {
            int mode = (int) Files.getAttribute(folder.resolve(inner), "unix:mode");
            assertThat(Integer.toOctalString(mode & 07777)).isEqualTo(expected);
        }
    }

    private static void run(String... command) {
        Command.run(Duration.ofSeconds(30), List.of(command)).orThrow();
    }
}
