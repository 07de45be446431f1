package io.lattice.cli.backup.commands;

import com.google.common.collect.Iterables;
import io.lattice.cli.backup.restore.Archive;
import io.lattice.cli.terminal.Progress;
import io.lattice.server.backup.format.ErasureMark;
import io.lattice.server.backup.format.ObjectName;
import io.lattice.server.backup.format.Timeline;
import io.lattice.server.backup.keyring.EncryptedStore;
import io.lattice.server.backup.objects.BadObjectException;
import io.lattice.server.backup.objects.ObjectStore;
import io.lattice.server.time.Moments;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;

/// Finds out from their headers which key each object of a backup needs. One thread uses an
/// instance.
final class KeyUses {

    /// Stands for the key of objects that are not encrypted.
    static final String PLAIN = "";

    /// Reading a header costs a round trip to the bucket, and a tenant's week has 60,000 objects.
    private static final int READERS = 16;

    private static final int BATCH_OBJECTS = 256;

    private final List<Use> uses = new ArrayList<>();
    private final List<String> unreadable = new ArrayList<>();

    private KeyUses() {}

    /// The objects of one timeline that need one key.
    ///
    /// @param isCurrent whether the tenant has no later timeline, and was not erased. Nodes prune
    ///     only the current one
    /// @param objects at least one object, oldest first
    record Use(String keyId, Timeline timeline, boolean isCurrent, List<ObjectName> objects) {

        /// Says until when the objects stay, by the rule of [Timeline#expired].
        ///
        /// @param retention zero if it is not known
        String until(Duration retention) {
            if (!isCurrent) {
                return "lattice backup prune removes this timeline";
            }
            List<ObjectName.Base> later =
                    timeline.bases().stream()
                            .filter(base -> base.sequence() > objects.getLast().sequence())
                            .toList();
            if (later.isEmpty()) {
                return "a later base is older than the retention";
            }
            long second = later.getFirst().second();
            String time =
                    retention.isZero()
                            ? Moments.format(second) + " plus the retention"
                            : Moments.format(second + retention.toSeconds());
            return later.size() > 1 ? time : time + ", and one more base is written";
        }
    }

    /// Reads the header of each object of each tenant.
    ///
    /// @param stored a backup whose objects are read as they are stored
    static KeyUses scan(Archive stored, Progress progress)
            throws IOException, InterruptedException {
        KeyUses found = new KeyUses();
        try (ExecutorService readers = Executors.newFixedThreadPool(READERS)) {
            for (String tenant : stored.tenants(null)) {
                List<Timeline> timelines = stored.timelines(tenant, null);
                List<ErasureMark> erasures = ErasureMark.list(stored.store(), tenant);
                for (Timeline timeline : timelines) {
                    boolean isCurrent =
                            timeline.id().equals(timelines.getLast().id())
                                    && erasures.stream()
                                            .noneMatch(erasure -> erasure.ends(timeline));
                    found.byKey(stored.store(), timeline, readers, progress)
                            .forEach((id, objects) ->
                                    found.uses.add(new Use(id, timeline, isCurrent, objects)));
                }
            }
        }
        return found;
    }

    private Map<String, List<ObjectName>> byKey(
            ObjectStore store, Timeline timeline, ExecutorService readers, Progress progress)
            throws IOException, InterruptedException {
        Map<String, List<ObjectName>> byKey = new LinkedHashMap<>();
        progress.begin("reading " + timeline.id(), timeline.objects().size());
        for (List<ObjectName> batch : Iterables.partition(timeline.objects(), BATCH_OBJECTS)) {
            List<Callable<Optional<String>>> reads = new ArrayList<>();
            batch.forEach(name -> reads.add(() -> keyOf(store, timeline.id().path(name))));
            List<Future<Optional<String>>> keys = readers.invokeAll(reads);
            for (int i = 0; i < batch.size(); i++) {
                Optional<String> id = result(keys.get(i));
                if (id.isPresent()) {
                    byKey.computeIfAbsent(id.get(), _ -> new ArrayList<>()).add(batch.get(i));
                }
            }
            progress.advance(batch.size());
        }
        return byKey;
    }

    /// Returns the key of an object, or nothing if it was pruned after it was listed.
    private static Optional<String> keyOf(ObjectStore store, String path) throws IOException {
        InputStream object;
        try {
            object = store.open(path);
        } catch (BadObjectException missing) {
            return Optional.empty();
        }
        try (object) {
            return Optional.of(EncryptedStore.keyIdOf(path, object));
        }
    }

    /// Returns the result of a read, and records a header that is not valid.
    private Optional<String> result(Future<Optional<String>> read)
            throws IOException, InterruptedException {
        try {
            return read.get();
        } catch (ExecutionException e) {
            if (e.getCause() instanceof BadObjectException bad) {
                unreadable.add(String.valueOf(bad.getMessage()));
                return Optional.empty();
            }
            throw e.getCause() instanceof IOException failure ? failure : new IOException(e);
        }
    }

    /// Returns the ids of the keys that objects need, which may include [#PLAIN].
    List<String> keyIds() {
        return uses.stream().map(Use::keyId).distinct().toList();
    }

    List<Use> of(String keyId) {
        return uses.stream().filter(use -> use.keyId().equals(keyId)).toList();
    }

    /// Returns a message for each object whose key cannot be told.
    List<String> unreadable() {
        return List.copyOf(unreadable);
    }
}
