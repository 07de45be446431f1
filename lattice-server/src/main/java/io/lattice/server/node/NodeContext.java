package io.lattice.server.node;

import io.lattice.cp.manifest.ManifestSource;
import io.lattice.gateway.admission.Limit;
import io.lattice.gateway.admission.LiveTenants;
import io.lattice.gateway.admission.Pools;
import io.lattice.gateway.auth.Passwords;
import io.lattice.gateway.kv.ActiveReads;
import io.lattice.gateway.rpc.RequestLimits;
import io.lattice.raft.polls.PeriodicTask;
import io.lattice.server.adoption.AdoptionResources;
import io.lattice.server.adoption.CopyAccess;
import io.lattice.server.adoption.ScratchFiles;
import io.lattice.server.adoption.SourceLinks;
import io.lattice.server.config.LatticeConfig;
import io.lattice.statemachine.storage.DamagedFileException;
import java.time.Duration;

/// The resources that all Raft groups of a node share. Thread-safe.
///
/// @param access reaches the other groups and the catalog
/// @param reads tracks the reads in flight whose clients consume the response slowly
/// @param passwords hashes passwords
record NodeContext(
        LatticeConfig config,
        ManifestSource manifests,
        LiveTenants tenants,
        ClusterAccess access,
        NodeThreads threads,
        TenantPools tenantPools,
        ActiveReads reads,
        Passwords passwords,
        SourceLinks sourceLinks) {
    /// How often idle streams are checked for clients that have lost access.
    static final Duration ACCESS_POLL_PAUSE = Duration.ofMillis(500);

    Pools pools() {
        return tenantPools.pools();
    }

    AdoptionResources adoption() {
        return new AdoptionResources(
                config.cluster().nodeId(),
                config.sources(),
                new ScratchFiles(config.paths().dataDir()),
                RequestSize.bytesMax(config),
                pools().of(Limit.LEASES),
                access.adminParts().groups(),
                manifests,
                sourceLinks,
                new CopyAccess(
                        config, ClientPortMapping.administration(config), manifests, tenants()));
    }

    /// Returns a task whose failures are logged.
    PeriodicTask logged(String name, Duration pause, PeriodicTask.Poll poll) {
        return PeriodicTask.logged(threads.scheduler(), name, pause, poll);
    }

    /// Returns a task whose failure ends the process, unless a damaged file has caused it. The
    /// store has reported that, and its member no longer leads or serves.
    PeriodicTask vital(String name, Duration pause, PeriodicTask.Poll poll) {
        return new PeriodicTask(
                threads.scheduler(),
                () -> pause,
                poll,
                e -> {
                    if (!(e instanceof DamagedFileException)) {
                        ProcessHalt.taskFailed(name, e);
                    }
                });
    }

    RequestLimits limits(String group) {
        return new RequestLimits(
                RequestSize.bytesMax(config),
                config.limits().txnOps(),
                config.limits().requestTimeout(),
                config.limits().txnWork(),
                config.limits().txnWorkPerSecond(),
                () -> tenants.get().isShared(group));
    }
}
