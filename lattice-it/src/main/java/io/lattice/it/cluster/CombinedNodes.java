package io.lattice.it.cluster;

import io.lattice.server.cli.Main;
import java.io.File;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/// Runs all Lattice nodes of a test cluster in one process, for tests that never stop a single
/// node. The nodes communicate as usual, but classes are loaded and compiled only once, which saves
/// most of a test node's cost.
///
/// This is unsuitable for production, because the nodes would fail together.
public record CombinedNodes(LatticeKind lattice) implements ServerKind {
    private static final String HEAP = "-Xmx";

    /// Runs the nodes whose configuration files are named.
    public static void main(String[] files) {
        for (String file : files) {
            Thread.ofPlatform()
                    .name("main " + file)
                    .start(() -> Main.main(new String[] {"start", "--config", file}));
        }
    }

    @Override
    public void prepare(NodeSpec node, Layout layout) {
        lattice.prepare(node, layout);
    }

    @Override
    public List<String> command(NodeSpec node, Layout layout, boolean rejoining) {
        return lattice.command(node, layout, rejoining);
    }

    /// Returns the command for the shared process, or an empty list for nodes of a distribution,
    /// which run separately.
    @Override
    public List<String> commandForAll(Layout layout) {
        List<String> first = command(layout.nodes().getFirst(), layout, false);
        int program = first.indexOf(Main.class.getName());
        if (program < 0) {
            return List.of();
        }
        List<String> command = new ArrayList<>(first.subList(0, program));
        command.replaceAll(option -> option.startsWith(HEAP) ? HEAP + "1g" : option);
        // A serial collection of this heap can take longer than an election timeout.
        command.set(command.indexOf("-XX:+UseSerialGC"), "-XX:+UseG1GC");
        int classPath = command.indexOf("-cp") + 1;
        Path harness = Tools.root().resolve("lattice-it/target/classes");
        // Append it: a class cache is valid only for a class path that starts with the cached one.
        command.set(classPath, command.get(classPath) + File.pathSeparator + harness);
        command.add(CombinedNodes.class.getName());
        layout.nodes().forEach(node -> command.add(node.config().toString()));
        return command;
    }

    @Override
    public Map<String, String> environment(NodeSpec node) {
        return lattice.environment(node);
    }
}
