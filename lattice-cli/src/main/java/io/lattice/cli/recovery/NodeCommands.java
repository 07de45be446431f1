package io.lattice.cli.recovery;

import static io.lattice.cli.terminal.ShellText.quote;

import com.google.common.base.Joiner;
import io.lattice.cli.backup.restore.SavedCluster;
import io.lattice.cli.terminal.BumpOptions;
import io.lattice.proto.recovery.NodeSurvey;
import io.lattice.proto.recovery.RecoveryAdvice.Step;
import io.lattice.server.etcdflags.DataFolder;
import io.lattice.server.node.JoinSettings;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;

/// Writes the shell commands for the nodes of one installation.
///
/// @param node the options that name a node's configuration
/// @param given the members that the operator has named
/// @param backup the options that name its backup
/// @param joining writes the settings of a node that is to join
/// @param controlPlane whether a control plane defines their addresses
/// @param user the user of the service, or empty if it is the one who runs the commands
/// @param suffix the ending of the directories that are moved aside
record NodeCommands(
        String node,
        Map<String, String> given,
        String backup,
        JoinSettings joining,
        boolean controlPlane,
        String user,
        String suffix) {

    /// Returns whether the nodes run as `bin/etcd`.
    boolean etcd() {
        return joining.etcd();
    }

    String service(String action) {
        return "systemctl %s %s".formatted(action, etcd() ? "etcd" : "lattice");
    }

    /// Moves the contents, because a directory may be a mount point or a symbolic link.
    String[] moveAside(NodeSurvey paths) {
        Path data = restoreTarget(Path.of(paths.getDataDir()));
        Path wal = Path.of(paths.getWalDir());
        List<String> lines = new ArrayList<>();
        for (Path directory : wal.startsWith(data) ? List.of(data) : List.of(data, wal)) {
            lines.add(
                    "install -d -m 700 %s%s"
                            .formatted(
                                    user.isEmpty() ? "" : "-o " + quote(user) + " ",
                                    quote(directory)));
            // A second run must not mix newer files into the same folder.

            lines.add(
                    "mkdir -m 700 %2$s && find %1$s/ -mindepth 1 -maxdepth 1 ! -name lost+found -exec mv -t %2$s {} +"
                            .formatted(quote(directory), quote(directory + suffix)));
        }
        return lines.toArray(String[]::new);
    }

    Path restoreTarget(Path data) {
        return etcd() ? DataFolder.ofStore(data) : data;
    }

    String[] restore(NodeSurvey paths, SavedCluster point, Collection<String> groups, long bump) {
        String target = quote(restoreTarget(Path.of(paths.getDataDir())));
        String names = quote(String.join(",", groups));
        String restore =
                "lattice backup restore %s%s --group %s --only-voter --data-dir %s%s"
                        .formatted(backup, point.clusterOptions(), names, target, raise(bump));
        String chown = "chown -RH " + quote(user) + " " + target;
        return user.isEmpty() ? new String[] {restore} : new String[] {restore, chown};
    }

    String restoreInto(String tenant, SavedCluster point) {
        return "lattice backup restore %s%s --tenant %3$s --into %3$s"
                .formatted(backup, point.options(), quote(tenant));
    }

    String force(long bump, boolean corrupt, Map<String, String> members) {
        return "%slattice force%s%s%s %s"
                .formatted(
                        user.isEmpty() ? "" : asUser(user) + " ",
                        raise(bump),
                        corrupt ? " --allow-corrupt" : "",
                        naming(members),
                        node);
    }

    /// Returns the command that gives the advice again.
    ///
    /// @param keep the chosen copy, or empty
    /// @param without the nodes whose data need not be read or compared
    String recover(String keep, Set<String> without) {
        return "lattice recover%s%s%s %s"
                .formatted(
                        keep.isEmpty() ? "" : " --keep " + quote(keep),
                        without.isEmpty()
                                ? ""
                                : " --without " + quote(String.join(",", new TreeSet<>(without))),
                        naming(given),
                        node);
    }

    private static String naming(Map<String, String> members) {
        return members.isEmpty() ? "" : " --members " + quote(members(members));
    }

    /// Returns the value of `--members`.
    static String members(Map<String, String> addresses) {
        return Joiner.on(',').withKeyValueSeparator('=').join(addresses);
    }

    /// Returns the step that gives the catalog or the manifest some nodes' new addresses.
    Step announce(Map<String, String> addresses) {
        if (controlPlane) {
            return Step.newBuilder()
                    .setText(
                            "put the new address of %s into the manifest, and apply it as in docs/control-plane.md"
                                    .formatted(AdviceText.list(addresses.keySet())))
                    .build();
        }
        Step.Builder step = Step.newBuilder().setText("announce the address once the node runs");
        addresses.forEach((id, address) ->
                step.addCommands("lattice node add %s %s".formatted(quote(id), quote(address))));
        return step.build();
    }

    /// Returns the step that gives the first group some members' new addresses.
    static Step update(Map<String, String> addresses) {
        Step.Builder step = Step.newBuilder().setText("announce the address");
        addresses.forEach((id, address) ->
                step.addCommands(
                        "etcdctl member list | awk -F', ' -v n=%s -v a=%s '$3 == n { sub(\"//.*\", \"//\" a, $4); print $1, \"--peer-urls=\" $4 }' | xargs etcdctl member update"
                                .formatted(quote(id), quote(address))));
        return step.build();
    }

    /// Returns the words that run a command as a user. The user of a container may have no name.
    static String asUser(String name) {
        return (name.matches("\\d+")
                        ? "setpriv --reuid %s --regid %<s --clear-groups"
                        : "runuser -u %s --")
                .formatted(quote(name));
    }

    private static String raise(long bump) {
        return bump == BumpOptions.MARGIN ? "" : " --bump-revision " + bump;
    }
}
