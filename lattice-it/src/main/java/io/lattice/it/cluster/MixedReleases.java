package io.lattice.it.cluster;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/// Runs the first node with this version of Lattice, and all others with another release.
///
/// @param other the folder of that release's distribution
public record MixedReleases(Path other, LatticeKind lattice) implements ServerKind {
    @Override
    public void prepare(NodeSpec node, Layout layout) {
        lattice.prepare(node, layout);
    }

    @Override
    public List<String> command(NodeSpec node, Layout layout, boolean rejoining) {
        return node.equals(layout.nodes().getFirst())
                ? lattice.command(node, layout, rejoining)
                : List.of(
                        other.resolve("bin/lattice").toString(),
                        "start",
                        "--config",
                        node.config().toString());
    }

    @Override
    public Map<String, String> environment(NodeSpec node) {
        return lattice.environment(node);
    }
}
