package io.lattice.statemachine.raft;

import io.lattice.statemachine.raft.CheckpointStorage.Checkpoint;
import io.lattice.statemachine.storage.DamagedFileException;
import io.lattice.statemachine.storage.StorageException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// The checkpoints from which a member may be able to rebuild its damaged store with its own log. Not thread-safe.
final class OwnCheckpoints {
    private static final Logger LOG = LoggerFactory.getLogger(OwnCheckpoints.class);

    /// The newest comes first.
    private final List<Checkpoint> candidates;

    /// Lists the checkpoints that the log continues.
    ///
    /// @param firstEntry the index of the log's first entry, or -1 if the log is empty
    /// @param damaged the file that is known to be damaged
    OwnCheckpoints(CheckpointStorage storage, long firstEntry, Path damaged) throws IOException {
        long earliest = firstEntry < 0 ? storage.newestIndex() : firstEntry - 1;
        candidates = new ArrayList<>(storage.list());
        candidates.removeIf(checkpoint -> checkpoint.position().index() < earliest);
        candidates.sort(Comparator.comparingLong(checkpoint -> -checkpoint.position().index()));
        exclude(damaged);
    }

    boolean isEmpty() {
        return candidates.isEmpty();
    }

    /// Returns the newest checkpoint that passes a verification, or null. It may read all of them.
    ///
    /// @param chosen receives each checkpoint before it is read
    @Nullable Checkpoint newestIntact(Consumer<Checkpoint> chosen) {
        while (!candidates.isEmpty()) {
            Checkpoint candidate = candidates.removeFirst();
            chosen.accept(candidate);
            try {
                candidate.verify();
                return candidate;
            } catch (StorageException e) {
                LOG.debug("{} cannot replace the damaged store", candidate.path(), e);
                if (e instanceof DamagedFileException found) {
                    exclude(found.file());
                }
            }
        }
        return null;
    }

    /// Checkpoints link to the tables of the database, so they often share its damage.
    private void exclude(Path damaged) {
        candidates.removeIf(checkpoint -> {
            try {
                return Files.isSameFile(damaged, checkpoint.path().resolve(damaged.getFileName()));
            } catch (IOException e) {
                LOG.trace("{} is verified by itself", checkpoint.path(), e);
                return false;
            }
        });
    }
}
