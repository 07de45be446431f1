package io.lattice.it.cluster;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/// Runs Lattice nodes with a low limit on open file descriptors, including sockets.
///
/// @param limit the soft and hard limit (`ulimit -n`)
public record FewFiles(LatticeKind lattice, int limit) implements ServerKind {
    @Override
    public void prepare(NodeSpec node, Layout layout) {
        lattice.prepare(node, layout);
    }

    @Override
    public List<String> command(NodeSpec node, Layout layout, boolean rejoining) {
        List<String> command =
                new ArrayList<>(List.of("prlimit", "--nofile=" + limit + ":" + limit));
        command.addAll(lattice.command(node, layout, rejoining));
        return command;
    }

    @Override
    public Map<String, String> environment(NodeSpec node) {
        return lattice.environment(node);
    }
}
