package io.lattice.server.etcdflags;

import io.lattice.raft.RaftHost;
import io.lattice.server.config.ConfigLoader;
import io.lattice.server.config.LatticeConfig;
import io.lattice.server.config.LogOutputs;
import io.lattice.statemachine.backup.EtcdDirectory;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Translates etcd's options into a Lattice configuration. Settings that the options leave
/// unspecified follow etcd's defaults where users would notice a difference, and Lattice's defaults
/// elsewhere.
final class Translation {
    private static final String RETENTION = "auto-compaction-retention";

    /// The base request timeout, before time for an election is added.
    private static final int REQUEST_MS = 5_000;

    /// The duration from which etcd logs a request, unless an option gives a positive one.
    private static final int SLOW_REQUEST_MS = 300;

    private final GivenOptions options;
    private final Path workingDirectory;

    /// etcd's data directory (`--data-dir`).
    private final Path folder;

    /// The directory of the Raft log.
    private final Path logDirectory;

    private final Optional<EtcdDirectory> etcd;
    private final InitialMembers kept;
    private final OptionSettings settings;
    private final List<String> notices = new ArrayList<>();
    private final PortOptions ports;

    private Translation(GivenOptions options, Path workingDirectory, @Nullable Path trial)
            throws OptionException {
        this.options = options;
        this.workingDirectory = workingDirectory;
        this.folder = DataFolder.of(options, workingDirectory);
        this.logDirectory =
                options.has("wal-dir")
                        ? DataFolder.log(folder, workingDirectory.resolve(options.text("wal-dir")))
                        : DataFolder.log(folder);
        this.etcd = DataFolder.readEtcd(folder, logDirectory, trial != null);
        if (trial == null && etcd.isEmpty()) {
            repairFiles();
        }
        this.kept = InitialMembers.kept(folder, etcd);
        this.settings = new OptionSettings(options, notices);
        this.ports =
                new PortOptions(
                        options,
                        settings,
                        workingDirectory,
                        trial == null ? folder : trial,
                        notices);
    }

    /// Mends the small files from which the options' meaning follows.
    private void repairFiles() throws OptionException {
        try {
            RaftHost.repairIdentity(DataFolder.store(folder), logDirectory).ifPresent(notices::add);
            notices.addAll(InitialMembers.dropDamaged(folder, options.has("initial-cluster")));
        } catch (IOException | UncheckedIOException e) {
            throw InitialMembers.unusable(e);
        }
    }

    /// Returns the start that the options ask for.
    ///
    /// @param trial the directory for the files of a trial, or null for a start
    /// @param notices the warnings from reading the options
    static EtcdCommandLine.Start of(
            GivenOptions options,
            Map<String, String> environment,
            Path workingDirectory,
            @Nullable Path trial,
            List<String> notices)
            throws OptionException {
        Translation translation = new Translation(options, workingDirectory, trial);
        boolean done = false;
        try {
            InitialMembers members = translation.translate();
            LatticeConfig config = translation.settings.load(workingDirectory, environment);
            done = true;
            return new EtcdCommandLine.Start(
                    config,
                    translation.folder,
                    translation.etcd,
                    members,
                    options.isOn("force-new-cluster"),
                    Stream.concat(notices.stream(), translation.notices.stream()).toList());
        } finally {
            if (!done) {
                translation.ports.undo();
            }
        }
    }

    private InitialMembers translate() throws OptionException {
        effects();
        InitialMembers members =
                new MemberOptions(options, settings, folder, notices).translate(kept);
        ports.translate(members);
        folders();
        timing();
        limits();
        history();
        new AuthOptions(options, settings, notices).translate();
        log();
        return members;
    }

    /// Warns of the options without effect, and refuses those that ask for what Lattice lacks.
    private void effects() throws OptionException {
        for (String name : options.names()) {
            EtcdOption option = EtcdOptions.byName().get(name);
            if (option == null || !options.isUnusual(name)) {
                continue;
            }
            switch (option.effect()) {
                case SAME, RENAMED -> {}
                case NONE ->
                        notices.add(
                                "--%s has no effect in Lattice: %s"
                                        .formatted(name, option.meaning()));
                case REFUSED -> {
                    if (kept.owner().isEmpty()) {
                        throw OptionException.of(
                                "--%s=%s is not supported: %s. Remove the option. If it found the other members, name them with --initial-cluster instead, or this member starts a separate, empty cluster."
                                        .formatted(name, options.text(name), option.meaning()));
                    }
                    notices.add(
                            "--%s is ignored, as in etcd, because this member already has data"
                                    .formatted(name));
                }
            }
        }
    }

    private void folders() {
        settings.set("paths.data_dir", DataFolder.store(folder), "data-dir");
        settings.set(
                "paths.wal_dir", logDirectory, options.has("wal-dir") ? "wal-dir" : "data-dir");
    }

    private void timing() throws OptionException {
        long heartbeat = options.number("heartbeat-interval");
        long election = options.number("election-timeout");
        if (heartbeat < 1 || election / 5 < heartbeat || election > 50_000) {
            throw OptionException.of(
                    "--election-timeout %d and --heartbeat-interval %d are not valid together. The election timeout must be at least 5 times the heartbeat interval and at most 50000 ms, and the interval at least 1 ms."
                            .formatted(election, heartbeat));
        }
        // In etcd a lease lasts at least one and a half election timeouts.
        long leaseMs = Math.ceilDiv(3 * election, 2_000) * 1_000;
        settings.set("tenants.lease_ttl_default_ms", leaseMs, "election-timeout");
        if (options.isUnusual("election-timeout")) {
            settings.setClamped("raft.election_timeout_min_ms", "election-timeout");
            long shortest = ConfigLoader.clamp("raft.election_timeout_min_ms", election);
            settings.set("raft.election_timeout_max_ms", 2 * shortest, "election-timeout");
            settings.set(
                    "limits.request_timeout_ms",
                    Math.max(REQUEST_MS + 2 * shortest, 4 * shortest),
                    "election-timeout");
        }
        settings.setIfPositive("raft.snapshot_threshold_entries", "snapshot-count");
        if (options.isUnusual("snapshot-catchup-entries")) {
            settings.setClamped("raft.log_retained_entries", "snapshot-catchup-entries");
        }
        settings.set(
                "admin.strict_reconfig_check",
                options.isOn("strict-reconfig-check"),
                "strict-reconfig-check");
        settings.setIfPositive("raft.corruption_check_interval_ms", "corrupt-check-time");
        FeatureGates gates = FeatureGates.parse(options.list("feature-gates"));
        settings.set(
                "raft.corruption_check_at_start",
                gates.checksAtStart() && options.isOn("experimental-initial-corrupt-check"),
                "feature-gates");
    }

    private void limits() throws OptionException {
        if (options.number("max-learners") < 1 && kept.owner().isEmpty()) {
            throw OptionException.of(
                    "invalid value \"%s\" for --max-learners: expected 1 or more, because Lattice always admits one learner"
                            .formatted(options.text("max-learners")));
        }
        settings.setClamped("limits.request_bytes", "max-request-bytes");
        settings.setClamped("limits.txn_ops", "max-txn-ops");
        if (options.number("quota-backend-bytes") < 0) {
            settings.set("limits.backend_quota_bytes", 0, "quota-backend-bytes");
        }
        settings.setIfPositive("limits.backend_quota_bytes", "quota-backend-bytes");
        settings.setIfPositive(
                "limits.watch_progress_interval_ms", "watch-progress-notify-interval");
    }

    private void history() throws OptionException {
        String mode = options.text("auto-compaction-mode");
        settings.set("tenants.auto_compaction_mode", mode, "auto-compaction-mode");
        settings.set(
                "tenants.auto_compaction_retention", retention(mode.equals("revision")), RETENTION);
    }

    /// Returns the retention in Lattice's notation. One beyond Lattice's maximum turns compaction
    /// off, because a shorter one would delete history that the operator wants.
    private String retention(boolean revisions) throws OptionException {
        String given = options.text(RETENTION);
        boolean plain = given.matches("\\+?[0-9]{1,18}");
        // In revision mode, etcd takes the nanoseconds of a duration as a number of revisions.
        String nanos = ValueKind.DURATION.kept(plain ? given + (revisions ? "ns" : "h") : given);
        if (nanos == null) {
            throw OptionException.of(
                    "invalid value \"%s\" for --%s: expected a number of hours or revisions, or a duration such as 30m"
                            .formatted(given, RETENTION));
        }
        long amount = Long.parseLong(nanos);
        String kept = revisions || amount == 0 ? nanos : Math.max(1_000, amount / 1_000_000) + "ms";
        if (amount < 0 || !ConfigLoader.allows("tenants.auto_compaction_retention", kept)) {
            notices.add(
                    "--%s: %s is outside the supported range, so automatic compaction is off and all history is kept"
                            .formatted(RETENTION, given));
            return "0";
        }
        if (!revisions && amount > 0 && amount < 1_000_000_000) {
            notices.add("--%s: %s is below the minimum, so 1s is used".formatted(RETENTION, given));
        }
        return kept;
    }

    private void log() throws OptionException {
        String level = options.text("log-level");
        settings.set(
                "telemetry.log_level",
                switch (level.toLowerCase(Locale.ROOT)) {
                    case "panic", "dpanic", "fatal" -> "error";
                    case "warning" -> "warn";
                    default -> level.toLowerCase(Locale.ROOT);
                },
                "log-level");
        String format = options.text("log-format");
        if (!format.equals("json") && !format.equals("console")) {
            throw OptionException.of(
                    "invalid value \"%s\" for --log-format: expected json or console"
                            .formatted(format));
        }
        settings.set("telemetry.json_logs", format.equals("json"), "log-format");
        List<String> outputs = options.list("log-outputs");
        settings.setAll(
                "telemetry.log_outputs",
                outputs.isEmpty()
                        ? Stream.of(LogOutputs.STDERR)
                        : outputs.stream().map(this::logOutput).distinct(),
                "log-outputs");
        settings.set(
                "telemetry.slow_request_ms", SLOW_REQUEST_MS, "warning-unary-request-duration");
        settings.setIfPositive("telemetry.slow_request_ms", "warning-unary-request-duration");
    }

    private String logOutput(String output) {
        return switch (output) {
            case "default", "systemd/journal", "/dev/stderr", LogOutputs.STDERR ->
                    LogOutputs.STDERR;
            case "/dev/stdout", LogOutputs.STDOUT -> LogOutputs.STDOUT;
            default ->
                    workingDirectory
                            .resolve(output.replaceFirst("^file://", ""))
                            .normalize()
                            .toString();
        };
    }
}
