package io.lattice.server.node;

import io.lattice.raft.log.DirectoryException;
import io.lattice.server.config.InitialState;
import io.lattice.server.config.LatticeConfig;
import io.lattice.statemachine.storage.FileTrees;
import java.io.IOException;
import java.nio.file.Path;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Starts a node, and lets a [managed][InitialState#MANAGED] one start over if it was removed from
/// the cluster. An orchestrator that shrinks a cluster and grows it again hands the removed node's
/// volume to the new node, and no operator is there to empty it.
public final class ManagedNode {
    private static final Logger LOG = LoggerFactory.getLogger(ManagedNode.class);

    private static final String SUFFIX = ".removed";

    /// The file in the data directory that says that both directories are being moved aside.
    private static final String MARK = "REMOVED";

    private ManagedNode() {}

    /// Starts a node like [LatticeNode#start]. A removed node returns only once it is added again.
    public static LatticeNode start(LatticeConfig config, ClientSockets sockets)
            throws IOException, InterruptedException {
        if (config.cluster().initialState() != InitialState.MANAGED) {
            return LatticeNode.start(config, sockets);
        }
        LatticeConfig.Paths paths = config.paths();
        Path mark = paths.dataDir().resolve(MARK);
        if (!FileTrees.exists(mark)) {
            try {
                return LatticeNode.start(config, sockets);
            } catch (IOException e) {
                if (!isRemoval(e)) {
                    throw e;
                }
            }
            FileTrees.replace(mark, "Lattice: this node was removed from its cluster.\n");
        }
        // The mark goes last, so that the next start completes what a kill has interrupted.
        moveAside(paths.walDir());
        moveAside(paths.dataDir());
        LOG.warn(
                "node {} was removed from the cluster: its former data is in {} and {}, and it waits to be added again. Add it with `etcdctl member add`, or stop it if it is no longer needed.",
                config.cluster().nodeId(),
                aside(paths.dataDir()),
                aside(paths.walDir()));
        return LatticeNode.start(config, sockets);
    }

    private static boolean isRemoval(Throwable failure) {
        for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
            if (cause instanceof DirectoryException refusal && refusal.isOfRemovedNode()) {
                return true;
            }
        }
        return false;
    }

    private static void moveAside(Path directory) throws IOException {
        if (FileTrees.exists(directory)) {
            FileTrees.delete(aside(directory));
            FileTrees.moveOver(directory, aside(directory));
        }
    }

    private static Path aside(Path directory) {
        return directory.resolveSibling(directory.getFileName() + SUFFIX);
    }
}
