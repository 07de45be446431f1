package io.lattice.statemachine.inspect;

import com.google.protobuf.ByteString;
import io.lattice.proto.inspect.PrefixUsage;
import io.lattice.proto.inspect.ScanPosition;
import io.lattice.proto.inspect.ScanRevisions;
import io.lattice.proto.inspect.UsageRequest;
import io.lattice.proto.inspect.UsageResponse;
import io.lattice.statemachine.mvcc.KeyRange;
import io.lattice.statemachine.mvcc.PassingScans;
import io.lattice.statemachine.mvcc.RecordCodec;
import io.lattice.statemachine.storage.KeyCodec;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/// Reads one page of `Usage`. The first pages scan the live keys, without the values that are stored
/// apart from them. The other pages scan the changes since the last compaction, and look up the version
/// that each of them has superseded.
public final class UsagePage {
    /// Longer keys are cut in the lists of single keys, which would otherwise exceed the page's bound.
    private static final int LISTED_KEY_BYTES_MAX = 4_096;

    /// The bound on the keys whose changes one page counts.
    private static final int CHANGED_KEYS_MAX = 10_000;

    private final InspectedView page;
    private final Folders folders;
    private final int depth;
    private final UsageResponse.Builder response = UsageResponse.newBuilder();
    private final Map<ByteString, PrefixUsage.Builder> rows =
            new TreeMap<>(ByteString.unsignedLexicographicalComparator());

    /// The row of the previous key, which the next key usually shares, and its prefix as a stored key.
    private PrefixUsage.Builder lastRow = PrefixUsage.newBuilder();

    private byte[] lastPrefix = new byte[0];

    private UsagePage(InspectedView page, UsageRequest request) {
        this.page = page;
        this.folders = Folders.of(request.getPrefix(), request.getSeparator());
        this.depth = request.getDepth();
    }

    public static UsageResponse read(InspectedView page, UsageRequest request) {
        page.requireRoot();
        return new UsagePage(page, request).read(request);
    }

    private UsageResponse read(UsageRequest request) {
        KeyRange range = page.readable(request.getPrefix());
        ScanPosition from = request.getFrom();
        ScanRevisions revisions = page.revisions(0, from);
        if (!request.hasFrom()) {
            response.setTotal(page.count(range, revisions.getRead()));
        }
        try (PassingScans scans = page.view().passing(page.keyspace())) {
            ScanPosition next =
                    from.getRevision() == 0
                            ? readKeys(scans, page.rest(range, from), revisions)
                            : readHistory(scans, range, revisions, from);
            if (next != null) {
                response.setNext(next);
            }
        }
        rows.values().forEach(response::addPrefixes);
        return response.setRevisions(revisions).build();
    }

    private ScanPosition readKeys(PassingScans scans, KeyRange range, ScanRevisions revisions) {
        TopKeys largest = new TopKeys();
        KeySteps steps =
                new KeySteps(
                        page.budget(),
                        (key, record) -> {
                            long bytes = bytes(key, record);
                            PrefixUsage.Builder row = rowOf(key);
                            row.setKeys(row.getKeys() + 1).setLiveBytes(row.getLiveBytes() + bytes);
                            if (largest.wants(bytes)) {
                                largest.add(listed(key), bytes);
                            }
                            return true;
                        });
        scans.keys(range, revisions.getRead(), steps);
        response.addAllLargest(largest.list());
        return Objects.requireNonNullElseGet(
                steps.next(revisions.getRead()),
                () ->
                        ScanPosition.newBuilder()
                                .setSnapshot(revisions.getRead())
                                .setRevision(revisions.getOldest() + 1)
                                .build());
    }

    private @Nullable ScanPosition readHistory(
            PassingScans scans, KeyRange range, ScanRevisions revisions, ScanPosition from) {
        Map<ByteString, Long> changed = new HashMap<>();
        ScanPosition next =
                ChangeSteps.scan(
                        page,
                        scans,
                        range,
                        revisions,
                        from,
                        change -> {
                            if (change.isCreation()) {
                                return;
                            }
                            byte[] key = change.key();
                            byte[] before = scans.recordBefore(change);
                            long bytes =
                                    (before == null ? 0 : bytes(key, before))
                                            + (change.isDeletion()
                                                    ? key.length - KeyCodec.PREFIX_BYTES
                                                    : 0);
                            PrefixUsage.Builder row = rowOf(key);
                            row.setChanges(row.getChanges() + 1)
                                    .setHistoryBytes(row.getHistoryBytes() + bytes);
                            ByteString name = listed(key);
                            if (changed.size() < CHANGED_KEYS_MAX || changed.containsKey(name)) {
                                changed.merge(name, 1L, Long::sum);
                            }
                        });
        TopKeys most = new TopKeys();
        changed.forEach(most::add);
        response.addAllMostChanged(most.list())
                .setIncomplete(from.getRevision() <= revisions.getOldest());
        return next;
    }

    private static long bytes(byte[] key, byte[] record) {
        return (long) key.length - KeyCodec.PREFIX_BYTES + RecordCodec.valueBytes(record);
    }

    private static ByteString listed(byte[] key) {
        return ByteString.copyFrom(
                key,
                KeyCodec.PREFIX_BYTES,
                Math.min(key.length - KeyCodec.PREFIX_BYTES, LISTED_KEY_BYTES_MAX));
    }

    private PrefixUsage.Builder rowOf(byte[] key) {
        int end = folders.end(key, depth);
        if (!Arrays.equals(key, 0, end, lastPrefix, 0, lastPrefix.length)) {
            lastPrefix = Arrays.copyOf(key, end);
            lastRow =
                    rows.computeIfAbsent(
                            RecordCodec.userKey(lastPrefix),
                            prefix -> {
                                page.budget().addRow(prefix.size());
                                return PrefixUsage.newBuilder().setPrefix(prefix);
                            });
        }
        return lastRow;
    }
}
