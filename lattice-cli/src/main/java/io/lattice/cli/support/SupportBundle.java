package io.lattice.cli.support;

import com.google.common.collect.Iterables;
import com.google.common.io.Files;
import io.lattice.cli.client.EtcdException;
import io.lattice.cli.inspect.ClusterSurvey;
import io.lattice.cli.inspect.NodeCalls;
import io.lattice.cli.inspect.Nodes;
import io.lattice.cli.past.PastSurvey;
import io.lattice.cli.past.PastText;
import io.lattice.cli.past.Records;
import io.lattice.gateway.audit.VisibleText;
import io.lattice.gateway.wire.JsonText;
import io.lattice.proto.console.BundleResult;
import io.lattice.proto.console.PastView;
import io.lattice.proto.inspect.DiagnosticsRequest;
import io.lattice.proto.inspect.DiagnosticsRequest.Part;
import io.lattice.proto.inspect.DiagnosticsResponse;
import io.lattice.proto.inspect.NodeReport;
import io.lattice.server.observability.BuildVersion;
import io.lattice.server.record.RecordFolder;
import io.lattice.server.record.RecordFolder.Lines;
import io.lattice.server.time.Moments;
import io.lattice.statemachine.storage.FileTrees;
import java.io.File;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;

/// Collects the files of one support bundle. What a node does not deliver is named in the result, and the rest is written.
public final class SupportBundle {
    private static final int LISTED_FILES_MAX = 5_000;
    private static final List<Part> PARTS =
            List.of(
                    Part.CONFIGURATION,
                    Part.THREADS,
                    Part.WARNINGS,
                    Part.SLOW_REQUESTS,
                    Part.METRICS);

    private final Path file;
    private final long firstSecond;
    private final boolean hidesKeys;
    private final long nowSecond = Instant.now().getEpochSecond();
    private final PrefixAliases aliases = new PrefixAliases();
    private final BundleResult.Builder result = BundleResult.newBuilder();

    /// Prepares a bundle.
    ///
    /// @param file where to write it; it must not exist
    /// @param firstSecond from when the nodes' records are wanted
    public SupportBundle(Path file, long firstSecond, boolean hidesKeys) {
        this.file = file;
        this.firstSecond = firstSecond;
        this.hidesKeys = hidesKeys;
    }

    /// Writes the bundle of all nodes that respond.
    public BundleResult ofCluster(Nodes nodes, NodeCalls cluster) throws IOException {
        result.addAllNodes(cluster.reports().keySet()).addAllMissing(cluster.missing());
        try (BundleArchive archive = new BundleArchive(file)) {
            archive.append("status.json", JsonText.complete(ClusterSurvey.of(nodes)) + "\n");
            for (Map.Entry<String, NodeReport> node : cluster.reports().entrySet()) {
                archive.append(
                        BundleArchive.ofNode(node.getKey(), "status.json"),
                        JsonText.complete(node.getValue()) + "\n");
                addDiagnostics(archive, cluster, node.getKey());
            }
            return finish(
                    archive,
                    (node, request) -> cluster.call(node, stub -> stub.readRecord(request)));
        }
    }

    private void addDiagnostics(BundleArchive archive, NodeCalls cluster, String node)
            throws IOException {
        for (Part part : PARTS) {
            DiagnosticsRequest request =
                    DiagnosticsRequest.newBuilder().setPart(part).setHideKeys(hidesKeys).build();
            try {
                String text = cluster.call(node, stub -> stub.diagnostics(request)).getText();
                archive.append(BundleArchive.ofNode(node, fileOf(part)), VisibleText.lines(text));
            } catch (EtcdException e) {
                // A node whose disk hangs may still deliver the other parts.
                result.addMissing(
                        "%s of %s: %s"
                                .formatted(
                                        e.isTransient() ? fileOf(part) : "the diagnostics",
                                        node,
                                        e.brief()));
                if (!e.isTransient()) {
                    return;
                }
            }
        }
    }

    private static String fileOf(Part part) {
        return switch (part) {
            case CONFIGURATION -> "configuration.txt";
            case THREADS -> "threads.txt";
            case METRICS -> "metrics.txt";
            case WARNINGS -> "warnings.log";
            case SLOW_REQUESTS -> "slow-requests.log";
            case UNRECOGNIZED ->
                    throw new IllegalArgumentException(
                            "internal error: an unknown part of a bundle");
        };
    }

    /// Writes the bundle of the node that owns a data directory, whether or not it runs. It changes nothing there.
    public BundleResult ofDirectory(Path dataDirectory) throws IOException {
        RecordFolder folder = new RecordFolder(dataDirectory);
        if (!FileTrees.isDirectory(folder.path())) {
            throw new IOException(
                    "there is no record in %s. Pass the data directory of a node that has run with this version of Lattice."
                            .formatted(dataDirectory));
        }
        DiagnosticsResponse started =
                folder.configuration()
                        .orElse(DiagnosticsResponse.newBuilder().setNode("unknown").build());
        String node = started.getNode();
        result.addNodes(node)
                .addMissing(
                        "the status, the metrics and the threads, which need a running node's endpoint");
        try (BundleArchive archive = new BundleArchive(file)) {
            archive.append(
                    BundleArchive.ofNode(node, fileOf(Part.CONFIGURATION)),
                    VisibleText.lines(started.getText()));
            archive.append(
                    BundleArchive.ofNode(node, fileOf(Part.WARNINGS)),
                    folder.text(Lines.WARNINGS, hidesKeys));
            archive.append(
                    BundleArchive.ofNode(node, fileOf(Part.SLOW_REQUESTS)),
                    folder.text(Lines.SLOW_REQUESTS, hidesKeys));
            addFileList(archive, node, dataDirectory);
            return finish(
                    archive,
                    (_, request) -> folder.page(request, UnaryOperator.identity()).build());
        }
    }

    /// Lists the names, sizes and times of the files. Unlike `Files.walk`, this passes over what a running node deletes meanwhile.
    private static void addFileList(BundleArchive archive, String node, Path dataDirectory)
            throws IOException {
        Iterable<File> tree = Files.fileTraverser().depthFirstPreOrder(dataDirectory.toFile());
        for (File found : Iterables.limit(tree, LISTED_FILES_MAX)) {
            archive.append(
                    BundleArchive.ofNode(node, "files.txt"),
                    "%s %14d %s%n"
                            .formatted(
                                    Moments.format(found.lastModified() / 1_000),
                                    found.length(),
                                    VisibleText.line(found.toString())));
        }
    }

    private BundleResult finish(BundleArchive archive, Records.Pages pages) throws IOException {
        Records records =
                new Records(
                        result.getNodesList(),
                        List.of(),
                        (node, request) ->
                                hidesKeys
                                        ? aliases.hide(pages.read(node, request))
                                        : pages.read(node, request));
        try {
            addRecords(archive, records);
        } catch (Records.UnreadableException e) {
            result.addMissing("the periods, because no record can be read");
        }
        records.missing().forEach(missing -> result.addMissing("the record of " + missing));
        archive.append(
                "README.txt",
                "A support bundle of %s, written by Lattice %s at %s.%nIt holds no values and no secrets. The names of keys are %s.%n"
                        .formatted(
                                String.join(", ", result.getNodesList()),
                                BuildVersion.lattice(),
                                Moments.format(nowSecond),
                                hidesKeys ? "hidden" : "not hidden"));
        for (String missing : result.getMissingList()) {
            archive.append("README.txt", "Not included: " + VisibleText.line(missing) + "\n");
        }
        archive.finish();
        return result.setFile(file.toString()).build();
    }

    private void addRecords(BundleArchive archive, Records records) throws IOException {
        records.read(
                Records.during(firstSecond, Long.MAX_VALUE).setNames(true),
                (node, interval) ->
                        archive.append(
                                BundleArchive.ofNode(node, "record.jsonl"),
                                JsonText.of(interval) + "\n"));
        PastView past = PastSurvey.between(records, firstSecond, nowSecond);
        archive.append(
                "periods.txt",
                (past.getEndSecond() == 0
                                ? PastText.NO_RECORD
                                : String.join("\n", PastText.ofPeriods(past)))
                        + "\n");
    }
}
