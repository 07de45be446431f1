package io.lattice.server.node;

import io.lattice.gateway.admission.Tenant;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Tracks the groups that a node is still joining when it begins to serve, as after the loss of its
/// disk. The node is not ready until it has joined them, because an operator would otherwise stop
/// the next node and leave them without a majority.
///
/// A group that no other node serves is given up, so that a lost group does not keep the node from
/// its other tenants. Groups that the node gets later never count. Thread-safe.
final class PendingJoins implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(PendingJoins.class);
    private static final Duration POLL_PAUSE = Duration.ofSeconds(1);
    private static final int FAILED_PROBES_MAX = 3;

    private final HostedGroups groups;
    private final ClusterAccess access;

    /// The thread that follows each awaited group.
    private final Map<String, Thread> awaited = new ConcurrentHashMap<>();

    PendingJoins(HostedGroups groups, ClusterAccess access) {
        this.groups = groups;
        this.access = access;
    }

    /// Awaits those of the tenants' groups that are being opened now.
    void start(List<Tenant> tenants) {
        tenants.stream()
                .map(Tenant::group)
                .distinct()
                .filter(groups::isOpening)
                .forEach(group -> {
                    Thread thread =
                            Thread.ofVirtual()
                                    .name("lattice-join-" + group)
                                    .unstarted(() -> follow(group));
                    awaited.put(group, thread);
                    thread.start();
                });
    }

    private void follow(String group) {
        try {
            for (int failed = 0; failed < FAILED_PROBES_MAX && groups.isOpening(group); ) {
                failed = access.reaches(group) ? 0 : failed + 1;
                Thread.sleep(POLL_PAUSE);
            }
        } catch (InterruptedException e) {
            LOG.debug("the node stops", e);
        } finally {
            awaited.remove(group);
        }
    }

    /// Does not block.
    boolean isEmpty() {
        return awaited.keySet().stream().allMatch(group -> groups.handle(group) != null);
    }

    @Override
    public void close() {
        awaited.values().forEach(Thread::interrupt);
    }
}
