package io.lattice.server.backup.objects;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class FolderCheckTest {
    @TempDir Path mount;

    private String problem(String folder) throws InterruptedException {
        return new FolderCheck(new Location.Folder(mount.resolve(folder)))
                .writingProblemOfNode(mount.resolve("data"));
    }

    @Test
    void aFolderThatCanBeCreatedPassesAndNothingIsLeft() throws Exception {
        assertThat(problem("prod")).isEmpty();

        assertThat(mount).isEmptyDirectory();
    }

    @Test
    void aMissingParentIsRefused() throws Exception {
        assertThat(problem("bakcup/prod")).contains(mount.resolve("bakcup") + " does not exist");
    }

    @Test
    void aFileOrADanglingLinkInTheWayIsRefused() throws Exception {
        Path file = Files.createFile(mount.resolve("file"));
        Path link = Files.createSymbolicLink(mount.resolve("link"), mount.resolve("away"));

        assertThat(problem("file/prod")).contains("cannot write to " + file, "Not a directory");
        assertThat(problem("link/prod")).contains("cannot write to " + link);
    }
}
