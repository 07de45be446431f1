package io.lattice.server.cli;

import io.lattice.server.etcdflags.InitialMembers;
import io.lattice.server.etcdflags.OptionException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;

/// The etcdutl-compatible options of `snapshot restore` that describe the restored cluster, such as
/// `--name` and `--initial-cluster`. If `--initial-cluster` is given, the member list is saved with
/// the restored data. Like etcd, Lattice's `etcd`-compatible program `bin/etcd` then starts with
/// those members, regardless of its own options. `lattice start` takes the members from its
/// configuration instead.
final class RestoredMemberOptions {
    private static final String IN_CONFIGURATION = " (for bin/etcd only; `lattice start` uses ";

    @Option(
            names = "--name",
            paramLabel = "NAME",
            description = "This member's name" + IN_CONFIGURATION + "cluster.node_id).")
    private @Nullable String name;

    @Option(
            names = "--initial-cluster",
            paramLabel = "NAME=URL,…",
            description =
                    "The members of the restored cluster" + IN_CONFIGURATION + "cluster.peers).")
    private @Nullable String cluster;

    @Option(
            names = "--initial-cluster-token",
            paramLabel = "TOKEN",
            description =
                    "The token that distinguishes this cluster from others"
                            + IN_CONFIGURATION
                            + "cluster.name).")
    private @Nullable String token;

    @Option(
            names = "--initial-advertise-peer-urls",
            paramLabel = "URL,…",
            description = "This member's peer URLs" + IN_CONFIGURATION + "cluster.peers).")
    private @Nullable String urls;

    @Option(
            names = "--initial-memory-map-size",
            paramLabel = "BYTES",
            description = "Ignored. It is accepted for compatibility with etcdutl.")
    private long memoryMapBytes;

    /// Returns etcdutl's default data directory for the member, `NAME.etcd`.
    Path dataDirectory() {
        return Path.of((name == null ? "default" : name) + ".etcd");
    }

    /// Saves the member list and token next to the restored store.
    void leaveBeside(Path database) throws IOException {
        if (cluster != null) {
            InitialMembers.leave(
                    database.resolveSibling(""), listed(cluster), token == null ? "" : token);
        }
    }

    private static List<String> listed(String cluster) {
        return Arrays.stream(cluster.split(",")).map(String::strip).toList();
    }

    /// Rejects invalid or contradictory options.
    void check(CommandSpec spec) {
        if (token != null && token.isBlank()) {
            throw new ParameterException(
                    spec.commandLine(), "--initial-cluster-token must not be empty");
        }
        if (memoryMapBytes < 0) {
            throw new ParameterException(
                    spec.commandLine(),
                    "invalid value %d for --initial-memory-map-size: expected 0 or more"
                            .formatted(memoryMapBytes));
        }
        if (cluster == null) {
            return;
        }
        try {
            InitialMembers.check(listed(cluster));
        } catch (OptionException e) {
            throw new ParameterException(spec.commandLine(), e.getMessage());
        }
        Map<String, List<String>> members = members(spec, cluster);
        String self = name == null ? "default" : name;
        List<String> known = members.get(self);
        if (known == null) {
            throw new ParameterException(
                    spec.commandLine(),
                    "the member name \"%s\" is not in --initial-cluster. Set --name to one of %s."
                            .formatted(self, members.keySet()));
        }
        List<String> advertised = urls == null ? known : sorted(urls);
        if (!known.equals(advertised)) {
            throw new ParameterException(
                    spec.commandLine(),
                    "--initial-advertise-peer-urls is %s, but --initial-cluster gives member %s the URLs %s. Use the same URLs in both options."
                            .formatted(advertised, self, known));
        }
    }

    private static List<String> sorted(String list) {
        return Arrays.stream(list.split(",")).map(String::strip).sorted().toList();
    }

    private static Map<String, List<String>> members(CommandSpec spec, String cluster) {
        Map<String, List<String>> members = new TreeMap<>();
        for (String entry : sorted(cluster)) {
            int end = entry.indexOf('=');
            if (end <= 0 || !entry.substring(end + 1).contains("://")) {
                throw new ParameterException(
                        spec.commandLine(),
                        "invalid entry \"%s\" in --initial-cluster: expected NAME=URL, such as m1=http://host1:2380"
                                .formatted(entry));
            }
            members.merge(
                    entry.substring(0, end),
                    List.of(entry.substring(end + 1)),
                    (one, other) -> Stream.concat(one.stream(), other.stream()).sorted().toList());
        }
        return members;
    }
}
