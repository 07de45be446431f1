package io.lattice.server.catalog;

import com.google.protobuf.Empty;
import io.lattice.statemachine.storage.DamagedFile;
import io.lattice.statemachine.storage.FileTrees;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// The small files of a data directory whose content a node learns again from the first group.
public final class LearnedFiles {
    private static final Logger LOG = LoggerFactory.getLogger(LearnedFiles.class);

    private static final List<String> CHECKED =
            List.of(
                    CatalogManifest.FILE,
                    LifeKeeper.FILE,
                    SeenIdentities.FILE,
                    SeenNames.FILE,
                    StaleCopies.FILE);

    private LearnedFiles() {}

    private interface Reading {
        void run() throws IOException;
    }

    /// Deletes those that are damaged. Only a start does this: a forced recovery must not overlook a group or a member.
    public static void dropDamaged(Path dataDirectory) throws IOException {
        if (!FileTrees.isDirectory(dataDirectory)) {
            return;
        }
        for (String name : CHECKED) {
            Path file = dataDirectory.resolve(name);
            dropIfDamaged(file, new CheckedFile<>(file, Empty.parser())::read);
        }
        dropIfDamaged(
                dataDirectory.resolve(MembersFile.NAME), new MembersFile(dataDirectory)::read);
    }

    private static void dropIfDamaged(Path file, Reading reading) throws IOException {
        try {
            reading.run();
        } catch (DamagedFile.RefusedException e) {
            LOG.warn(
                    "{} is damaged, so it is deleted. The node learns its content from group g1 again. Check this node's disk.",
                    file);
            LOG.debug("the damage in full", e);
            Files.delete(file);
            FileTrees.sync(file.resolveSibling(""));
        }
    }
}
