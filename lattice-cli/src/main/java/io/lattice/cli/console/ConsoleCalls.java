package io.lattice.cli.console;

import com.google.common.base.Enums;
import com.google.common.primitives.Longs;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import com.google.protobuf.util.JsonFormat;
import io.lattice.cli.client.EtcdClient;
import io.lattice.cli.inspect.ClusterSurvey;
import io.lattice.cli.inspect.KeyReads;
import io.lattice.cli.inspect.KeyVersions;
import io.lattice.cli.inspect.LoadDimension;
import io.lattice.cli.inspect.LoadRates;
import io.lattice.cli.inspect.LoadSampler;
import io.lattice.cli.inspect.NodeCalls;
import io.lattice.cli.inspect.Nodes;
import io.lattice.cli.inspect.RecentChanges;
import io.lattice.cli.inspect.RevisionTimes;
import io.lattice.cli.inspect.SpaceScan;
import io.lattice.cli.inspect.ValueSearch;
import io.lattice.cli.inspect.WatchStreams;
import io.lattice.cli.past.PastCharts;
import io.lattice.cli.past.PastLoad;
import io.lattice.cli.past.Records;
import io.lattice.proto.console.ChangesQuery;
import io.lattice.proto.console.ChartQuery;
import io.lattice.proto.console.ClusterView;
import io.lattice.proto.console.ConsoleSession;
import io.lattice.proto.console.KeyEdit;
import io.lattice.proto.console.LoadQuery;
import io.lattice.proto.console.LoadView;
import io.lattice.proto.console.MomentQuery;
import io.lattice.proto.console.MomentView;
import io.lattice.proto.console.PreviewQuery;
import io.lattice.proto.console.SpaceProgress;
import io.lattice.proto.console.UndoPlanView;
import io.lattice.proto.console.UndoQuery;
import io.lattice.proto.console.ValueQuery;
import io.lattice.proto.console.VersionsQuery;
import io.lattice.proto.inspect.BrowseRequest;
import io.lattice.proto.inspect.LeasesRequest;
import io.lattice.proto.inspect.LeasesResponse;
import io.lattice.proto.inspect.SearchRequest;
import io.lattice.proto.inspect.UsageRequest;
import io.lattice.proto.inspect.WatchersRequest;
import io.lattice.server.record.RecordFolder;
import io.lattice.server.time.Moments;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.util.List;
import java.util.Locale;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// The fixed list of calls that the page may make. Requests and responses are the messages of
/// `console.proto` and `inspect.proto` in JSON, so keys travel as base64 and 64-bit numbers as strings.
/// Thread-safe.
final class ConsoleCalls {
    private static final int VERSIONS_MAX = 10;
    private static final int CHANGES_MAX = 50;
    private static final int PREFIXES_MAX = 300;
    private static final Duration SAMPLE_WAIT = Duration.ofSeconds(1);

    private final ConsoleSession session;
    private final TenantBinding binding;
    private final EtcdClient cluster;
    private final KeyReads reads;
    private final Nodes nodes;
    private final LoadSampler sampler;
    private final @Nullable Edits edits;

    /// The cluster's name, or empty until a status has named it.
    private volatile String clusterName;

    /// Creates the calls.
    ///
    /// @param edits null if the console is read-only
    ConsoleCalls(
            ConsoleSession session,
            TenantBinding binding,
            EtcdClient cluster,
            KeyReads reads,
            Nodes nodes,
            @Nullable Edits edits) {
        this.session = session;
        this.clusterName = session.getCluster();
        this.binding = binding;
        this.reads = reads;
        this.cluster = cluster;
        this.nodes = nodes;
        this.sampler = new LoadSampler(nodes);
        this.edits = edits;
    }

    /// Makes a call. Only `space` has several responses.
    void call(String name, String json, Consumer<Message> responses)
            throws IOException, InterruptedException {
        if (!name.equals("session") && !name.equals("status")) {
            binding.attempt();
        }
        responses.accept(
                switch (name) {
                    case "session" ->
                            session.toBuilder()
                                    .setCluster(clusterName)
                                    .setTenant(binding.tenant())
                                    .build();
                    case "status" -> status();
                    case "browse" -> reads.browse(parse(json, BrowseRequest.newBuilder()).build());
                    case "search" -> reads.search(parse(json, SearchRequest.newBuilder()).build());
                    case "search-values" ->
                            ValueSearch.page(reads, parse(json, ValueQuery.newBuilder()).build());
                    case "leases" -> leases(parse(json, LeasesRequest.newBuilder()).build());
                    case "versions" ->
                            KeyVersions.of(
                                    reads,
                                    parse(json, VersionsQuery.newBuilder()).build(),
                                    VERSIONS_MAX);
                    case "changes" ->
                            RecentChanges.of(
                                    reads,
                                    parse(json, ChangesQuery.newBuilder()).build(),
                                    CHANGES_MAX);
                    case "moment" -> moment(parse(json, MomentQuery.newBuilder()).build());
                    case "space" ->
                            space(parse(json, UsageRequest.newBuilder()).build(), responses);
                    case "load" -> load(parse(json, LoadQuery.newBuilder()).build());
                    case "charts" ->
                            PastCharts.of(
                                    Records.of(new NodeCalls(nodes)),
                                    Instant.now().getEpochSecond(),
                                    parse(json, ChartQuery.newBuilder()).getSeconds());
                    case "watchers" -> WatchStreams.of(nodes);
                    case "renewers" ->
                            WatchStreams.renewers(
                                    nodes, parse(json, WatchersRequest.newBuilder()).build());
                    case "preview" ->
                            edits().preview(parse(json, PreviewQuery.newBuilder()).build());
                    case "edit" -> edits().edit(parse(json, KeyEdit.newBuilder()).build());
                    case "plan-undo" ->
                            edits().planUndo(parse(json, UndoQuery.newBuilder()).build());
                    case "undo" -> edits().undo(parse(json, UndoPlanView.newBuilder()).getId());
                    default ->
                            throw new CallRefusedException(
                                    HttpURLConnection.HTTP_NOT_FOUND,
                                    "the console has no such API call",
                                    null);
                });
    }

    private static <B extends Message.Builder> B parse(String json, B request)
            throws CallRefusedException {
        try {
            JsonFormat.parser().merge(json, request);
            return request;
        } catch (InvalidProtocolBufferException e) {
            throw CallRefusedException.bad(
                    "the console cannot parse the request: " + e.getMessage(), e);
        }
    }

    private ClusterView status() throws IOException {
        ClusterView status = ClusterSurvey.of(nodes);
        binding.bindTo(status.getTenant());
        if (clusterName.isEmpty()) {
            clusterName = status.getCluster();
        }
        return status;
    }

    private LeasesResponse leases(LeasesRequest request) throws IOException, InterruptedException {
        return cluster.inspect(inspect -> inspect.leases(request));
    }

    private Edits edits() throws IOException, InterruptedException {
        if (edits == null) {
            throw new CallRefusedException(
                    HttpURLConnection.HTTP_FORBIDDEN,
                    "this console is read-only. To change keys, start it again with `lattice console --write`.",
                    null);
        }
        binding.require();
        return edits;
    }

    private LoadView load(LoadQuery query) throws IOException, InterruptedException {
        String by = query.getBy();
        LoadDimension dimension =
                Enums.getIfPresent(LoadDimension.class, by.toUpperCase(Locale.ROOT)).orNull();
        if (dimension == null) {
            throw CallRefusedException.bad(
                    "invalid value \"%s\" for the field by: expected client, connection, user, prefix, tenant or method"
                            .formatted(by),
                    null);
        }
        if (query.getAt().isEmpty()) {
            return LoadRates.of(List.of(sampler.sample(SAMPLE_WAIT)), dimension);
        }
        if (dimension == LoadDimension.CONNECTION) {
            throw CallRefusedException.bad(PastLoad.NO_CONNECTIONS, null);
        }
        long second = second(query.getAt(), query.getZone(), "time");
        return PastLoad.of(
                Records.of(new NodeCalls(nodes)),
                second,
                Math.max(query.getSeconds(), RecordFolder.INTERVAL_SECONDS),
                dimension);
    }

    private SpaceProgress space(UsageRequest request, Consumer<Message> responses)
            throws IOException, InterruptedException {
        return SpaceProgress.newBuilder()
                .setResult(
                        new SpaceScan(cluster, new PageProgress(responses))
                                .run(request, PREFIXES_MAX))
                .build();
    }

    /// Returns the revision that a number or a time names.
    private MomentView moment(MomentQuery query) throws IOException, InterruptedException {
        String text = query.getText().strip();
        Long revision = Longs.tryParse(text);
        if (revision != null && revision > 0) {
            return MomentView.newBuilder().setRevision(revision).build();
        }
        long second = second(text, query.getZone(), "revision or time");
        return MomentView.newBuilder()
                .setRevision(RevisionTimes.revisionAt(cluster, second))
                .setSecond(second)
                .build();
    }

    /// Returns the second that a text names.
    ///
    /// @param zone the zone of a time that names none, or empty for UTC
    /// @param expected what the text should have been, for the error
    private static long second(String text, String zone, String expected)
            throws CallRefusedException {
        try {
            return Moments.parse(
                    text, ZonedDateTime.now(zone.isEmpty() ? ZoneOffset.UTC : ZoneId.of(zone)));
        } catch (IllegalArgumentException | DateTimeException e) {
            throw CallRefusedException.bad(
                    "not a usable %s: %s".formatted(expected, e.getMessage()), e);
        }
    }
}
