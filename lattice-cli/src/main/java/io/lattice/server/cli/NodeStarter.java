package io.lattice.server.cli;

import io.lattice.server.config.CertificateUses;
import io.lattice.server.config.LatticeConfig;
import io.lattice.server.node.ClientSockets;
import io.lattice.server.node.LatticeNode;
import io.lattice.server.node.ManagedNode;
import io.lattice.server.node.MemoryBudget;
import io.lattice.server.node.ProcessHalt;
import java.io.IOException;

/// Starts the node of this process, on the main thread.
final class NodeStarter implements NodeRunner.Starter {
    private final ClientSockets sockets = new ClientSockets();

    @Override
    public void prepare(LatticeConfig config) throws IOException {
        MemoryBudget.requireFit(config.limits().memoryBytes(), Runtime.getRuntime().maxMemory());
        CertificateUses.requireUsableAmongPeers(config, false);
        if (config.grpc().bindsAtOnce()) {
            sockets.bind(config.grpc());
        }
    }

    @Override
    public NodeRunner.Node start(LatticeConfig config) throws IOException, InterruptedException {
        ClassCacheCheck.warnIfUnused();
        ProcessHalt.whenMemoryRunsOut();
        LatticeNode node = ManagedNode.start(config, sockets);
        return new NodeRunner.Node() {
            @Override
            public boolean awaitStopped() throws InterruptedException {
                return node.awaitStopped();
            }

            @Override
            public void stop() {
                node.stop();
            }
        };
    }
}
