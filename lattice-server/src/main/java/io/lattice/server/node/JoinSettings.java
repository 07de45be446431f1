package io.lattice.server.node;

import io.lattice.server.catalog.MembersFile;
import io.lattice.server.config.LatticeConfig;
import java.io.IOException;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Writes the settings with which a node without data joins its cluster. The settings of its first
/// start may not do: kubeadm's first member lists only itself.
///
/// @param etcd whether the node runs as `bin/etcd`
/// @param scheme the scheme of the peer URLs
public record JoinSettings(boolean etcd, String scheme) {
    private static final Logger LOG = LoggerFactory.getLogger(JoinSettings.class);

    /// Returns the writer for the nodes that are set up like this one.
    public static JoinSettings of(LatticeConfig config, boolean etcd) {
        LatticeConfig.Cluster cluster = config.cluster();
        return new JoinSettings(
                etcd, cluster.plainPort() || cluster.tls() == null ? "http" : "https");
    }

    /// Returns the options or the configuration key, as an operator types them.
    ///
    /// @param members the Raft addresses of all members, by node id
    public String text(Map<String, String> members) {
        return text(members, "existing");
    }

    /// Does the same with a value for `--initial-cluster-state`.
    public String text(Map<String, String> members, String state) {
        List<String> peers =
                new TreeMap<>(members)
                        .entrySet().stream()
                                .map(member ->
                                        member.getKey()
                                                + "="
                                                + (etcd ? scheme + "://" : "")
                                                + member.getValue())
                                .toList();
        return etcd
                ? "--initial-cluster=%s --initial-cluster-state=%s"
                        .formatted(String.join(",", peers), state)
                : key("cluster.peers", peers);
    }

    /// Returns the configuration key with which a node outside the first group finds that group's members.
    public static String ofOutsider(Map<String, String> members) {
        return key("cluster.join", new TreeMap<>(members).values());
    }

    private static String key(String name, Collection<String> values) {
        return values.stream().collect(Collectors.joining("\", \"", name + " = [\"", "\"]"));
    }

    /// Returns the sentence to append to an error that may lead an operator to empty a node, if that node
    /// would then create a cluster of its own. Otherwise returns an empty string.
    public static String warning(LatticeConfig config, boolean etcd) {
        if (config.cluster().peers().size() != 1 || !config.cluster().join().isEmpty()) {
            return "";
        }
        Map<String, String> members = new TreeMap<>();
        try {
            new MembersFile(config.paths().dataDir())
                    .read()
                    .ifPresent(known ->
                            known.members()
                                    .members()
                                    .forEach(member ->
                                            members.put(member.nodeId(), member.raftAddress())));
        } catch (IOException e) {
            LOG.debug("the members are unknown", e);
        }
        return members.size() < 2
                ? ""
                : ". This node's settings name no other member, so without data it finds its cluster only while that has a leader. Before you empty it, set "
                        + of(config, etcd).text(members);
    }
}
