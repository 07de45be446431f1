package io.lattice.it.cluster;

import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/// Runs Lattice as `bin/etcd` does, with the options that [EtcdKind] gives a real etcd.
public record LatticeAsEtcd() implements ServerKind {
    @Override
    public void prepare(NodeSpec node, Layout layout) {}

    @Override
    public List<String> command(NodeSpec node, Layout layout, boolean rejoining) {
        List<String> etcd = new EtcdKind(true).command(node, layout, rejoining);
        return Stream.of(Tools.lattice(), List.of("etcd"), etcd.subList(1, etcd.size()))
                .flatMap(List::stream)
                .toList();
    }

    @Override
    public Map<String, String> environment(NodeSpec node) {
        return Map.of();
    }
}
