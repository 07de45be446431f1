package io.lattice.server.record;

import io.lattice.proto.inspect.Interval;
import io.lattice.proto.inspect.RecordEntry;
import io.lattice.proto.inspect.RecordedTenants;
import io.lattice.proto.inspect.TenantLoad;
import io.lattice.server.record.RecordFolder.Lines;
import io.lattice.statemachine.storage.HeldDirectory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Writes the files of the record, keeps them within 100 MB, and removes the names of erased tenants from them. Confined to the
/// record's thread, which may wait for the disk for any time.
final class RecordWriter {
    private static final Logger LOG = LoggerFactory.getLogger(RecordWriter.class);

    /// The size of an interval, without what its file adds.
    static final int INTERVAL_BYTES_MAX = 3_500;

    /// Three days, and the hour in progress.
    static final int HOURS_MAX = 73;

    static final int HOUR_BYTES_MAX = 1_290_000;
    static final int LINES_BYTES_MAX = 256 << 10;

    /// With less free space, the record does not grow, so that it cannot be what fills the disk.
    private static final long FREE_BYTES_MIN = 100_000_000;

    /// Calls that name an erased tenant end a little later, such as the one that has erased it.
    private static final int INTERVALS_WITHOUT_LINES = 2;

    private final RecordFolder folder;
    private final Supplier<Optional<Set<Long>>> tenants;
    private final Map<Lines, EntryFile> lines = new EnumMap<>(Lines.class);
    private @Nullable EntryFile hourFile;

    /// The content of the file `tenants`, or null until it was read.
    private @Nullable Set<Long> named;

    /// Written again if the folder is deleted.
    private @Nullable RecordEntry configuration;

    private int intervalsWithoutLines;
    private boolean failing;

    /// Creates a writer.
    ///
    /// @param tenants supplies the ids of the cluster's tenants, or nothing while the node may not know them
    RecordWriter(RecordFolder folder, Supplier<Optional<Set<Long>>> tenants) {
        this.folder = folder;
        this.tenants = tenants;
    }

    /// Stores an encoded `RecordEntry`. It logs the first of a series of failures, and throws none.
    void write(byte[] encoded) {
        try {
            RecordEntry entry = RecordEntry.parseFrom(encoded);
            // Another disk may have been mounted over the data directory.
            if (HeldDirectory.isInPlace(folder.path())) {
                store(entry);
            }
            failing &= !entry.hasInterval();
        } catch (IOException | RuntimeException e) {
            named = null;
            if (!failing) {
                failing = true;
                LOG.warn(
                        "cannot write the node's record in {}: {}. The node works without it, but `lattice status --since` will lack this time. Check that folder and its disk.",
                        folder.path(),
                        e.toString());
            }
        }
    }

    private void store(RecordEntry entry) throws IOException {
        if (!Files.isDirectory(folder.path())) {
            Files.createDirectory(
                    folder.path(),
                    PosixFilePermissions.asFileAttribute(
                            PosixFilePermissions.fromString("rwx------")));
            named = null;
            storeTenants(Set.of());
            if (configuration != null) {
                folder.configurationFile().replace(List.of(configuration));
            }
        }
        switch (entry.getContentCase()) {
            case INTERVAL -> {
                intervalsWithoutLines = Math.max(0, intervalsWithoutLines - 1);
                followTenants(entry.getInterval());
                appendInterval(entry);
            }
            case WARNING -> appendLine(Lines.WARNINGS, entry);
            case SLOW_REQUEST -> appendLine(Lines.SLOW_REQUESTS, entry);
            case CONFIGURATION -> {
                configuration = entry;
                folder.configurationFile().replace(List.of(entry));
            }
            case TENANTS, CONTENT_NOT_SET -> LOG.debug("the record's queue has dropped entries");
        }
    }

    private void appendInterval(RecordEntry entry) throws IOException {
        long hour = entry.getInterval().getFirstSecond() / RecordFolder.HOUR_SECONDS;
        EntryFile file = folder.intervals(hour);
        if (hourFile != null && hourFile.path().equals(file.path())) {
            file = hourFile;
        } else {
            makeRoomFor(hour);
            hourFile = file;
        }
        if (!file.append(entry, HOUR_BYTES_MAX)) {
            LOG.debug("the file of hour {} is full, as after a clock was set back", hour);
        }
    }

    /// Deletes the hours that are furthest from a new one. Counting them keeps the record if a clock jumps.
    private void makeRoomFor(long hour) throws IOException {
        List<Long> others = new ArrayList<>(folder.hours());
        if (others.contains(hour)) {
            return;
        }
        others.sort(Comparator.comparingLong(other -> Math.abs(other - hour)));
        boolean tight = folder.path().toFile().getUsableSpace() < FREE_BYTES_MIN;
        int kept = Math.min(HOURS_MAX - 1, tight ? Math.max(1, others.size() - 1) : others.size());
        while (others.size() > kept) {
            Files.deleteIfExists(folder.intervals(others.removeLast()).path());
        }
    }

    private void appendLine(Lines kind, RecordEntry entry) throws IOException {
        followTenants(Interval.getDefaultInstance());
        if (intervalsWithoutLines > 0) {
            return;
        }
        EntryFile file = lines.computeIfAbsent(kind, folder::latest);
        if (!file.append(entry, LINES_BYTES_MAX)) {
            Files.move(file.path(), folder.earlier(kind).path(), StandardCopyOption.ATOMIC_MOVE);
            var _ = file.append(entry, LINES_BYTES_MAX);
        }
    }

    /// Removes the tenants that have left the cluster, and notes those that the record may name from now on.
    private void followTenants(Interval next) throws IOException {
        Set<Long> existing = tenants.get().orElse(null);
        if (existing == null) {
            return;
        }
        Set<Long> known = named == null ? storedTenants() : named;
        if (known == null || !existing.containsAll(known)) {
            removeFromIntervals(existing);
            // A line of the log may name any tenant's keys and clients.
            intervalsWithoutLines = INTERVALS_WITHOUT_LINES;
            for (Lines kind : Lines.values()) {
                Files.deleteIfExists(folder.earlier(kind).path());
                Files.deleteIfExists(folder.latest(kind).path());
            }
        }
        Set<Long> wanted = new HashSet<>(existing);
        // A tenant may have been erased while the interval waited for this thread.
        next.getTenantsList().stream()
                .map(TenantLoad::getId)
                .filter(id -> id != 0)
                .forEach(wanted::add);
        if (!wanted.equals(known)) {
            storeTenants(wanted);
        }
        named = wanted;
    }

    /// Returns null if the file is lost or damaged, as after a power cut. The record may then name any tenant.
    private @Nullable Set<Long> storedTenants() throws IOException {
        List<RecordEntry> stored = folder.tenants().read().entries();
        return stored.isEmpty() ? null : Set.copyOf(stored.getFirst().getTenants().getIdsList());
    }

    private void storeTenants(Set<Long> ids) throws IOException {
        RecordedTenants.Builder stored = RecordedTenants.newBuilder().addAllIds(ids);
        folder.tenants().replace(List.of(RecordEntry.newBuilder().setTenants(stored).build()));
    }

    private void removeFromIntervals(Set<Long> existing) throws IOException {
        for (long hour : folder.hours()) {
            EntryFile file = folder.intervals(hour);
            EntryFile.Content content = file.read();
            List<RecordEntry> kept =
                    content.entries().stream()
                            .map(entry ->
                                    entry.toBuilder()
                                            .setInterval(
                                                    Visibility.ofExisting(
                                                            entry.getInterval(), existing))
                                            .build())
                            .toList();
            // A damaged entry may hold names too.
            if (!kept.equals(content.entries()) || !content.whole()) {
                file.replace(kept);
            }
        }
    }
}
