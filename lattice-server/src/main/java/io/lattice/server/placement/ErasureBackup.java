package io.lattice.server.placement;

import io.grpc.Deadline;
import io.grpc.StatusRuntimeException;
import io.lattice.cp.manifest.StandaloneManifest;
import io.lattice.gateway.groups.Blocking;
import io.lattice.gateway.groups.GroupCalls;
import io.lattice.proto.admin.RequestBackupRequest;
import io.lattice.proto.peer.GroupsGrpc;
import io.lattice.proto.peer.KeyspaceState;
import io.lattice.statemachine.keyspace.Keyspace;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Ends the backup of a tenant that is about to be erased, while its group still knows its timeline.
/// A backup that is away must not prevent an erasure, so all failures of the backup become warnings.
record ErasureBackup(
        ClusterCatalog catalog,
        GroupCalls groups,
        SavedTenants savedTenants,
        String tenant,
        String group) {
    static final String OPERATION = "Erasing a tenant's data";

    private static final Logger LOG = LoggerFactory.getLogger(ErasureBackup.class);
    private static final Duration SAVE_TIME = Duration.ofSeconds(4);
    private static final Duration POLL_PAUSE = Duration.ofMillis(100);

    /// Saves the last changes and records the erasure. Returns a warning, or an empty string.
    String end() throws InterruptedException {
        KeyspaceState state = saved();
        List<String> warnings = new ArrayList<>(warnings(state));
        try {
            savedTenants.markErased(tenant, state.getBackupTimeline());
        } catch (IOException e) {
            warnings.add(unmarked(tenant, e.getMessage()));
        }
        return String.join("; ", warnings);
    }

    /// Returns the warning for an erasure whose mark could not be written.
    static String unmarked(String tenant, @Nullable String cause) {
        return "the erasure could not be recorded in the backup (%s), so `lattice backup prune` will not delete the data of %s until you repeat `lattice tenant erase %2$s` and it succeeds without this warning"
                .formatted(cause, tenant);
    }

    /// Saves the last changes of a tenant that stays. Returns a warning, or an empty string.
    String saveLast() throws InterruptedException {
        return String.join("; ", warnings(saved()));
    }

    private KeyspaceState saved() throws InterruptedException {
        KeyspaceState state = describe();
        return isBehind(state) ? save(state) : state;
    }

    private static List<String> warnings(KeyspaceState state) {
        return isBehind(state)
                ? List.of(
                        "the backup lacks the tenant's last changes: it ends at revision %d of %d, so the later changes cannot be restored after this erasure"
                                .formatted(state.getBackupRevision(), state.getRevision()))
                : List.of();
    }

    private static boolean isBehind(KeyspaceState state) {
        return Keyspace.isResident(state.getResidence())
                && !state.getBackupTimeline().isEmpty()
                && state.getBackupRevision() < state.getRevision();
    }

    /// Asks for a segment, and waits a few seconds for it.
    private KeyspaceState save(KeyspaceState before) throws InterruptedException {
        Deadline end = Blocking.deadline(SAVE_TIME);
        try {
            var _ =
                    groups.call(
                            group,
                            GroupsGrpc.getRequestBackupMethod(),
                            RequestBackupRequest.newBuilder().setTenant(tenant).build(),
                            SAVE_TIME);
        } catch (StatusRuntimeException e) {
            LOG.debug("tenant {} gets no last segment", tenant, e);
            return before;
        }
        KeyspaceState state = before;
        while (isBehind(state) && !end.isExpired()) {
            Thread.sleep(POLL_PAUSE);
            state = describe();
        }
        return state;
    }

    private KeyspaceState describe() throws InterruptedException {
        return catalog.require(group, List.of(StandaloneManifest.keyspace(tenant)), OPERATION)
                .getKeyspaces(0);
    }
}
