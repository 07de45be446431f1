package io.lattice.server.catalog;

import io.lattice.cp.manifest.Manifest;
import io.lattice.gateway.admission.LiveTenants;
import io.lattice.gateway.groups.GroupClient;
import io.lattice.proto.peer.GreetRequest;
import io.lattice.proto.peer.NodeState;
import io.lattice.raft.polls.PeriodicTask;
import java.time.Duration;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Asks the other nodes for their [SeenIdentities], so that a new node, or one that was down, learns
/// of the revocations that no document has. It learns of the former tenants in their
/// [SeenNames] likewise. It runs on a virtual thread.
public final class IdentityExchange implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(IdentityExchange.class);
    private static final Duration PAUSE = Duration.ofSeconds(2);

    /// A node that has responded is asked again after this many rounds.
    private static final int ROUNDS_BETWEEN = 30;

    private final String nodeId;
    private final SeenIdentities seen;
    private final SeenNames names;
    private final LiveTenants tenants;
    private final GroupClient groups;
    private final Set<String> heard = new HashSet<>();
    private final PeriodicTask polling =
            PeriodicTask.onThread(
                    Thread.ofVirtual().name("lattice-identities"),
                    () -> PAUSE,
                    this::poll,
                    e ->
                            LOG.warn(
                                    "cannot ask the other nodes which certificates are revoked; will retry. No action is needed unless this repeats. If it does, check the nodes with `lattice status`.",
                                    e));
    private long rounds;

    public IdentityExchange(
            String nodeId,
            SeenIdentities seen,
            SeenNames names,
            LiveTenants tenants,
            GroupClient groups) {
        this.nodeId = nodeId;
        this.seen = seen;
        this.names = names;
        this.tenants = tenants;
        this.groups = groups;
    }

    /// Asks the other nodes once, for up to two seconds, and then goes on in the background.
    public void start() throws InterruptedException {
        ask();
        polling.start();
    }

    private void poll() throws InterruptedException {
        if (++rounds % ROUNDS_BETWEEN == 0) {
            heard.clear();
        }
        ask();
    }

    private void ask() throws InterruptedException {
        Map<String, Manifest.Replica> nodes = tenants.manifest().nodes();
        nodes.remove(nodeId);
        nodes.keySet().removeAll(heard);
        GreetRequest request = GreetRequest.newBuilder().setRemembered(true).build();
        for (NodeState node : groups.greetAnyLife(nodes.values(), request, PAUSE).values()) {
            heard.add(node.getNodeId());
            if (!groups.isStranger(node) && names.learn(node.getFormerTenantsList())) {
                tenants.refresh();
            }
            if (!groups.isStranger(node) && seen.learn(node.getRemembered())) {
                tenants.refresh();
            }
        }
    }

    @Override
    public void close() {
        polling.stop();
    }
}
