package io.lattice.cp.agent;

import com.google.protobuf.ByteString;
import io.lattice.cp.cache.CacheLimits;
import io.lattice.cp.cache.CacheState;
import io.lattice.cp.client.ControlPlaneClient;
import io.lattice.cp.client.ControlPlaneException;
import io.lattice.cp.client.PrefixWatch;
import io.lattice.cp.client.Reading;
import io.lattice.cp.document.ManifestDocuments;
import io.lattice.cp.document.ManifestSteps;
import io.lattice.cp.document.Problem;
import io.lattice.cp.document.TenantDefaults;
import io.lattice.cp.manifest.Manifest;
import io.lattice.cp.manifest.ManifestSource;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Keeps a node's manifest (the cluster's tenants and Raft groups) up to date with the control
/// plane. The control plane is a separate etcd-compatible cluster that stores the manifest as one
/// document for each tenant and each group.
///
/// The agent polls in rounds. Each round reads all documents at one revision with a linearizable
/// read, and accepts or rejects them as a whole. A successful round confirms the manifest as of the
/// time the request was sent. Rounds run often enough to keep a confirmed manifest fresh. A round
/// also runs as soon as a watch, opened at the next revision, reports a change, and shortly after a
/// failed round.
///
/// While the control plane holds rejected documents, the manifest in force is not confirmed and
/// keeps aging. The same happens while the control plane is unreachable. The age determines which
/// operations the node may serve ([CacheState]).
///
/// Rounds run on a dedicated thread. All public methods are thread-safe.
public final class CpAgent implements ManifestSource, AutoCloseable {
    /// The name of the file in the data directory that holds the agent's copy of the manifest.
    public static final String COPY_NAME = ManifestCopyFile.NAME;

    private static final Logger LOG = LoggerFactory.getLogger(CpAgent.class);

    private static final Duration STOP_TIME = Duration.ofSeconds(5);

    private final Settings settings;
    private final ControlPlaneClient client;
    private final LongSupplier nanos;
    private final ManifestCache cache;
    private final RoundPauses pauses = new RoundPauses();
    private final @Nullable ManifestCopyFile copy;
    private final Thread thread;
    private final CountDownLatch firstRound = new CountDownLatch(1);
    private final CountDownLatch firstManifest = new CountDownLatch(1);
    private final List<Consumer<Manifest>> listeners = new CopyOnWriteArrayList<>();
    private volatile @Nullable RefusedManifest refused;
    private volatile @Nullable String outage;
    private volatile boolean closed;

    /// The callers that wait for the next round.
    private final BlockingQueue<CompletableFuture<Void>> refreshing = new LinkedBlockingQueue<>();

    // Accessed only by the agent's thread.
    private @Nullable Map<String, ByteString> lastValues;
    private @Nullable PrefixWatch watch;
    private long clusterId;
    private long confirmedRevision;
    private long copiedNanos;
    private String copiedDigest = "";
    private boolean copyFails;

    /// The agent's configuration.
    ///
    /// @param limits the age limits of the manifest's cache states
    /// @param defaults the values for settings that a tenant's document omits
    /// @param copyDirectory the directory for the last valid manifest, or null to keep no copy
    public record Settings(
            CacheLimits limits, TenantDefaults defaults, @Nullable Path copyDirectory) {
        /// Returns the request timeout for one endpoint. It is short enough to try several
        /// endpoints before the manifest stops being fresh.
        public Duration patience() {
            return Duration.ofMillis(Math.clamp(limits.ttl().toMillis() / 6, 200, 5_000));
        }

        /// Returns the time between two rounds in normal operation.
        Duration interval() {
            return Duration.ofMillis(Math.clamp(limits.ttl().toMillis() / 3, 100, 30_000));
        }
    }

    private CpAgent(
            Settings settings, ControlPlaneClient client, LongSupplier nanos, UptimeClock uptime) {
        this.settings = settings;
        this.client = client;
        this.nanos = nanos;
        this.cache = new ManifestCache(settings.limits(), nanos);
        this.copy =
                settings.copyDirectory() == null
                        ? null
                        : new ManifestCopyFile(settings.copyDirectory(), uptime);
        this.thread = Thread.ofPlatform().name("lattice-cp").daemon().unstarted(this::run);
    }

    /// Starts an agent. If the disk holds a copy of the manifest, that copy takes effect
    /// immediately.
    ///
    /// @param client the client, which the agent owns and closes
    public static CpAgent start(Settings settings, ControlPlaneClient client) {
        return start(settings, client, System::nanoTime, UptimeClock.ofKernel());
    }

    static CpAgent start(
            Settings settings, ControlPlaneClient client, LongSupplier nanos, UptimeClock uptime) {
        CpAgent agent = new CpAgent(settings, client, nanos, uptime);
        agent.loadCopy();
        agent.thread.start();
        return agent;
    }

    @Override
    public Manifest current() {
        return cache.held().manifest();
    }

    @Override
    public CacheState state() {
        return cache.state();
    }

    @Override
    public Duration age() {
        return cache.age();
    }

    /// Returns the rejection of the control plane's documents, or null if none is known.
    public @Nullable RefusedManifest refused() {
        return refused;
    }

    /// Registers a callback for each later manifest. It runs on the agent's thread right after the
    /// manifest takes effect.
    public void follow(Consumer<Manifest> listener) {
        listeners.add(listener);
    }

    /// Waits until the first round has ended and a manifest is available.
    ///
    /// @param interval how often `waiting` runs while there is no manifest
    public void awaitManifest(Duration interval, Runnable waiting) throws InterruptedException {
        firstRound.await();
        while (!firstManifest.await(interval.toMillis(), TimeUnit.MILLISECONDS)) {
            waiting.run();
        }
    }

    /// Starts a round soon. The future completes when it has ended, whatever its result.
    public CompletableFuture<Void> refresh() {
        CompletableFuture<Void> ended = new CompletableFuture<>();
        refreshing.add(ended);
        pauses.tell();
        return ended;
    }

    /// Returns why the control plane cannot be read, or null if there is no outage.
    public @Nullable String outage() {
        return outage;
    }

    private void loadCopy() {
        if (copy == null) {
            return;
        }
        try {
            ManifestCopyFile.Loaded loaded = copy.load();
            if (loaded == null) {
                return;
            }
            Duration age = loaded.age();
            if (age == null) {
                age = settings.limits().expiry().plusMillis(1);
                LOG.warn(
                        "the cached manifest {} was saved before this machine rebooted, so its age is unknown. It counts as expired until the control plane responds.",
                        loaded.documents().digest());
            }
            LOG.info(
                    "the manifest on the disk, {}, was confirmed {} s ago",
                    loaded.documents().digest(),
                    age.toSeconds());
            takeUp(loaded.documents(), nanos.getAsLong() - age.toNanos());
            confirmedRevision = loaded.revision();
            copiedDigest = loaded.documents().digest();
            copiedNanos = nanos.getAsLong() - age.toNanos();
        } catch (IOException e) {
            LOG.warn(
                    "ignoring the manifest that is cached on disk, and waiting for the control plane instead: {} (no action is needed if the control plane is reachable, because the node then replaces the cached copy)",
                    e.getMessage());
        }
    }

    private void run() {
        try {
            while (!closed) {
                boolean told = pauses.takeTold();
                List<CompletableFuture<Void>> waiting = new ArrayList<>();
                refreshing.drainTo(waiting);
                boolean well = round(told);
                waiting.forEach(ended -> ended.complete(null));
                firstRound.countDown();
                pauses.await(pause(well));
            }
        } catch (InterruptedException e) {
            LOG.debug("the agent of the control plane ends", e);
        } finally {
            firstRound.countDown();
            PrefixWatch open = watch;
            if (open != null) {
                open.close();
            }
        }
    }

    private Duration pause(boolean well) {
        Duration interval = settings.interval();
        PrefixWatch open = watch;
        boolean watching = open != null && open.isOpen();
        boolean settled = well && watching;
        return settled || interval.compareTo(RoundPauses.RETRY) < 0 ? interval : RoundPauses.RETRY;
    }

    /// Runs one round.
    ///
    /// @param told whether a change was signaled
    /// @return whether the control plane responded
    private boolean round(boolean told) {
        try {
            Reading reading = client.read();
            if (outage != null) {
                LOG.info("the control plane answers again, at {}", client.endpoint());
            }
            outage = null;
            take(reading, told);
            if (watch == null || !watch.isOpen()) {
                openWatch(reading.revision() + 1);
            }
            return true;
        } catch (ControlPlaneException e) {
            if (!closed) {
                if (outage == null) {
                    LOG.warn(
                            "the control plane does not respond, and this node keeps trying: {} (if this persists, check that the control plane runs, and this node's network path and certificates for it)",
                            e.getMessage());
                } else {
                    LOG.debug("the control plane still doesn't answer: {}", e.getMessage());
                }
                outage = e.getMessage();
            }
            return false;
        } catch (RuntimeException e) {
            // An unexpected failure must not end the polling. Meanwhile the manifest's growing age
            // makes the failure visible.
            LOG.error(
                    "cannot update the manifest from the control plane, and will try again. No action is needed unless this repeats. If it does, report a bug with this log.",
                    e);
            outage = e.toString();
            return false;
        }
    }

    private void openWatch(long revision) {
        watch =
                client.watch(
                        revision,
                        pauses::tell,
                        reason -> {
                            LOG.info("the watch of the control plane is over: {}", reason);
                            pauses.hurry();
                        });
    }

    private void take(Reading reading, boolean told) {
        if (clusterId != 0 && clusterId != reading.clusterId()) {
            LOG.warn(
                    "the control plane at {} now has the cluster ID {} instead of {}. Unless it was rebuilt or restored, check that this endpoint is the right cluster.",
                    client.endpoint(),
                    Long.toHexString(reading.clusterId()),
                    Long.toHexString(clusterId));
        }
        clusterId = reading.clusterId();
        Map<String, ByteString> values = reading.values();
        if (values.equals(lastValues)) {
            confirm(reading);
            return;
        }
        PrefixWatch open = watch;
        if (lastValues != null && !told && open != null && open.isOpen()) {
            LOG.info("the watch of the control plane missed a change, and is reopened");
            open.close();
        }
        lastValues = values;
        switch (ManifestDocuments.parse(values)) {
            case ManifestDocuments.Outcome.Good(ManifestDocuments documents) ->
                    consider(documents, reading);
            case ManifestDocuments.Outcome.Refused(List<Problem> problems) ->
                    refuse(reading.revision(), problems);
        }
    }

    private void consider(ManifestDocuments documents, Reading reading) {
        ManifestDocuments before = cache.held().documents();
        List<Problem> problems = new ArrayList<>();
        if (before != null) {
            problems.addAll(ManifestSteps.problems(before, documents));
            problems.addAll(
                    ManifestSteps.problemsOfRollback(
                            before,
                            documents,
                            key -> {
                                Reading.Entry entry = reading.entries().get(key);
                                return (entry == null ? reading.revision() : entry.modRevision())
                                        <= confirmedRevision;
                            }));
        }
        if (problems.isEmpty()) {
            refused = null;
            confirmedRevision = reading.revision();
            takeUp(documents, reading.askedNanos());
            keepCopy();
        } else {
            refuse(reading.revision(), problems);
        }
    }

    /// Confirms the manifest after a read that returned unchanged documents, unless they were
    /// rejected.
    private void confirm(Reading reading) {
        ManifestCache.Held held = cache.held();
        ManifestDocuments documents = held.documents();
        if (refused == null && documents != null) {
            confirmedRevision = reading.revision();
            cache.confirm(held.manifest(), documents, reading.askedNanos());
            keepCopy();
        }
    }

    private void takeUp(ManifestDocuments documents, long confirmedNanos) {
        ManifestCache.Held held = cache.held();
        if (documents.equals(held.documents())) {
            cache.confirm(held.manifest(), documents, confirmedNanos);
            return;
        }
        Manifest manifest = documents.manifest(settings.defaults());
        cache.confirm(manifest, documents, confirmedNanos);
        LOG.info(
                "manifest {} is in force: {} tenants, {} groups",
                manifest.digest(),
                manifest.tenants().size(),
                manifest.groups().size());
        firstManifest.countDown();
        listeners.forEach(listener -> listener.accept(manifest));
    }

    private void refuse(long revision, List<Problem> problems) {
        RefusedManifest now = new RefusedManifest(revision, problems);
        refused = now;
        LOG.error(
                "the control plane's manifest is invalid, and {}. Fix these problems with `lattice cp apply`:\n{}",
                cache.held().documents() == null
                        ? "this node has no earlier one to use"
                        : "this node keeps using the previous one",
                now.describe());
    }

    private void keepCopy() {
        ManifestCache.Held held = cache.held();
        ManifestDocuments documents = held.documents();
        if (copy == null || documents == null) {
            return;
        }
        boolean same = documents.digest().equals(copiedDigest);
        if (same && held.confirmedNanos() - copiedNanos < RoundPauses.RETRY.toNanos()) {
            return;
        }
        try {
            copy.store(
                    documents,
                    confirmedRevision,
                    Duration.ofNanos(nanos.getAsLong() - held.confirmedNanos()));
            copiedDigest = documents.digest();
            copiedNanos = held.confirmedNanos();
            copyFails = false;
        } catch (IOException e) {
            if (!copyFails) {
                LOG.error(
                        "cannot save the manifest to disk. If this node restarts while the control plane is unreachable, it will not have the current manifest."
                                + " The node keeps trying. Fix the cause below, which is usually a full or failing disk.",
                        e);
            }
            copyFails = true;
        }
    }

    /// Stops the agent. The last known manifest remains readable.
    @Override
    public void close() {
        closed = true;
        // Do not interrupt the thread: that would abort a write of the manifest copy.
        client.close();
        pauses.tell();
        try {
            if (!thread.join(STOP_TIME)) {
                LOG.warn(
                        "the thread that watches the control plane did not stop within {}. The node continues to stop, and no action is needed.",
                        STOP_TIME);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /// Returns the documents of the current manifest, or null unless the control plane confirms them.
    public @Nullable ManifestDocuments confirmedDocuments() {
        return outage == null && state() == CacheState.FRESH ? cache.held().documents() : null;
    }
}
