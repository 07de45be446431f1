package io.lattice.it.cluster;

import java.util.HashMap;
import java.util.List;
import java.util.Map;

/// Starts Lattice with another heap than the usual 512 MiB.
public record GivenHeap(int mebibytes, LatticeKind lattice) implements ServerKind {
    @Override
    public void prepare(NodeSpec node, Layout layout) {
        lattice.prepare(node, layout);
    }

    @Override
    public List<String> command(NodeSpec node, Layout layout, boolean rejoining) {
        return lattice.command(node, layout, rejoining);
    }

    @Override
    public Map<String, String> environment(NodeSpec node) {
        Map<String, String> environment = new HashMap<>(lattice.environment(node));
        // This variable overrides the options on the command line.
        environment.put("_JAVA_OPTIONS", "-Xmx" + mebibytes + "m");
        return environment;
    }
}
