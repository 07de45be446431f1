package io.lattice.server.placement;

import io.lattice.proto.store.Residence;
import io.lattice.raft.GroupHandle;
import io.lattice.statemachine.keyspace.Keyspace;
import io.lattice.statemachine.raft.OnDemandThread;
import java.io.IOException;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ExecutorService;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Removes the data of erased keyspaces from the files of one member. A damaged store cannot be compacted, and its
/// replacement may hold the data again, so everything is repeated after a repair.
///
/// Not thread-safe.
final class ErasedSpace implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(ErasedSpace.class);

    /// A keyspace that was erased before this process started is reclaimed if it takes more.
    private static final long NEGLIGIBLE_BYTES = 64 << 10;

    private final GroupHandle group;
    private final ExecutorService reclaims = OnDemandThread.named("lattice-reclaim");
    private final Map<Integer, Long> reclaimedSince = new HashMap<>();
    private Optional<Instant> repaired;
    private boolean followed;
    private boolean warned;

    ErasedSpace(GroupHandle group) {
        this.group = group;
        this.repaired = group.lastRepair();
    }

    /// Returns whether a keyspace has left the group, or its adoption was cancelled.
    static boolean isErased(Keyspace keyspace) {
        return keyspace.residence().getState() == Residence.State.GONE || keyspace.isClosedCopy();
    }

    /// Starts the work that is due. Must be called periodically.
    ///
    /// @param erased all keyspaces that are [erased][#isErased]
    void follow(List<Keyspace> erased) {
        Optional<Instant> latest = group.lastRepair();
        if (!latest.equals(repaired) && !group.health().isDamaged()) {
            repaired = latest;
            reclaimedSince.clear();
        }
        reclaimedSince
                .keySet()
                .retainAll(erased.stream().map(Keyspace::id).collect(Collectors.toSet()));
        if (!erased.isEmpty()) {
            deleteRepairSample();
        }
        erased.forEach(this::reclaim);
        followed = true;
    }

    /// Nothing tells whether a damaged file is older than an erasure.
    private void deleteRepairSample() {
        try {
            group.deleteRepairSample();
        } catch (IOException e) {
            if (!warned) {
                warned = true;
                LOG.warn(
                        "cannot delete the damaged file that a repair has kept, which may hold the keys of an erased tenant. The node keeps trying. Check its disk.",
                        e);
            }
        }
    }

    private void reclaim(Keyspace gone) {
        long since = gone.residence().getSince();
        if (gone.residence().getLeftovers()
                || Objects.equals(reclaimedSince.put(gone.id(), since), since)
                || (!followed && group.store().keyspaceBytes(gone.id(), true) < NEGLIGIBLE_BYTES)) {
            return;
        }
        reclaims.execute(() -> {
            try {
                group.reclaim(gone.id());
            } catch (IOException | RuntimeException e) {
                LOG.info("the space of keyspace {} is left to later compactions", gone.id(), e);
            }
        });
    }

    @Override
    public void close() {
        reclaims.shutdownNow();
    }
}
