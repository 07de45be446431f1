package io.lattice.cli.inspect;

import com.google.protobuf.ByteString;
import io.lattice.cli.client.EtcdClient;
import io.lattice.cli.client.EtcdException;
import io.lattice.cli.terminal.KeyText;
import io.lattice.cli.terminal.Progress;
import io.lattice.proto.console.SpaceView;
import io.lattice.proto.inspect.PrefixUsage;
import io.lattice.proto.inspect.PrefixUsageOrBuilder;
import io.lattice.proto.inspect.UsageRequest;
import io.lattice.proto.inspect.UsageResponse;
import io.lattice.statemachine.inspect.TopKeys;
import java.io.IOException;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/// Adds up the pages of `Usage`. If a compaction overtakes the scan, it goes on at the latest revision.
/// An instance makes one scan.
public final class SpaceScan {
    /// Beyond this many prefixes, the smaller half is added to the rest.
    private static final int PREFIXES_MAX = 200_000;

    private static final Comparator<PrefixUsageOrBuilder> LARGEST_FIRST =
            Comparator.<PrefixUsageOrBuilder>comparingLong(
                            row -> row.getLiveBytes() + row.getHistoryBytes())
                    .reversed()
                    .thenComparing(
                            PrefixUsageOrBuilder::getPrefix,
                            ByteString.unsignedLexicographicalComparator());

    private final EtcdClient cluster;
    private final Progress progress;
    private final SpaceView.Builder view = SpaceView.newBuilder();
    private final Map<ByteString, PrefixUsage.Builder> prefixes = new HashMap<>();
    private final Map<ByteString, Long> changed = new HashMap<>();
    private final TopKeys largest = new TopKeys();

    public SpaceScan(EtcdClient cluster, Progress progress) {
        this.cluster = cluster;
        this.progress = progress;
    }

    /// Scans the keys and the history that a request names.
    ///
    /// @param listed how many prefixes the view lists
    public SpaceView run(UsageRequest first, int listed) throws IOException, InterruptedException {
        UsageRequest request = first;
        while (true) {
            UsageResponse page = page(request);
            add(page);
            advance(request, page);
            if (!page.hasNext()) {
                break;
            }
            request = request.toBuilder().setFrom(page.getNext()).build();
        }
        view.getTotalBuilder().setPrefix(first.getPrefix());
        List<PrefixUsage.Builder> rows = prefixes.values().stream().sorted(LARGEST_FIRST).toList();
        for (PrefixUsage.Builder row : rows) {
            if (view.getPrefixesCount() < listed) {
                view.addPrefixesBuilder().setName(KeyText.of(row.getPrefix())).setUsage(row);
            } else {
                add(view.getRestBuilder(), row);
            }
        }
        TopKeys most = new TopKeys();
        changed.forEach(most::add);
        return view.addAllLargest(largest.list())
                .addAllMostChanged(most.list())
                .setStoredBytes(storedBytes())
                .build();
    }

    private UsageResponse page(UsageRequest request) throws IOException, InterruptedException {
        try {
            return cluster.inspect(inspect -> inspect.usage(request));
        } catch (EtcdException e) {
            if (!e.isCompacted()) {
                throw e;
            }
        }
        view.setApproximate(true);
        UsageRequest latest =
                request.toBuilder().setFrom(request.getFrom().toBuilder().clearSnapshot()).build();
        return cluster.inspect(inspect -> inspect.usage(latest));
    }

    private void add(UsageResponse page) {
        view.setRevision(page.getRevisions().getRead())
                .setApproximate(view.getApproximate() || page.getIncomplete());
        for (PrefixUsage row : page.getPrefixesList()) {
            add(view.getTotalBuilder(), row);
            add(
                    prefixes.computeIfAbsent(
                            row.getPrefix(), prefix -> PrefixUsage.newBuilder().setPrefix(prefix)),
                    row);
        }
        if (prefixes.size() > PREFIXES_MAX) {
            view.setApproximate(true);
            for (PrefixUsage.Builder small :
                    prefixes.values().stream()
                            .sorted(LARGEST_FIRST)
                            .skip(PREFIXES_MAX / 2)
                            .toList()) {
                add(view.getRestBuilder(), small);
                prefixes.remove(small.getPrefix());
            }
        }
        page.getLargestList().forEach(key -> largest.add(key.getKey(), key.getAmount()));
        page.getMostChangedList()
                .forEach(key -> changed.merge(key.getKey(), key.getAmount(), Long::sum));
    }

    private static void add(PrefixUsage.Builder sum, PrefixUsageOrBuilder row) {
        sum.setKeys(sum.getKeys() + row.getKeys())
                .setLiveBytes(sum.getLiveBytes() + row.getLiveBytes())
                .setHistoryBytes(sum.getHistoryBytes() + row.getHistoryBytes())
                .setChanges(sum.getChanges() + row.getChanges());
    }

    private void advance(UsageRequest request, UsageResponse page) {
        long from = request.getFrom().getRevision();
        long next = page.getNext().getRevision();
        if (page.hasTotal()) {
            progress.begin("measuring keys", page.getTotal().getKeys());
        }
        if (from > 0) {
            progress.advance(Math.max(0, next - from));
        } else if (next > 0) {
            progress.begin("measuring history", page.getRevisions().getRead() - next + 1);
        } else {
            progress.advance(page.getPrefixesList().stream().mapToLong(PrefixUsage::getKeys).sum());
        }
    }

    /// Returns the size that counts against the tenant's quota, which etcd's status reports.
    private long storedBytes() throws IOException, InterruptedException {
        return cluster.status().getDbSize();
    }
}
