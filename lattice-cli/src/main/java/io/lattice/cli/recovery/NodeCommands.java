package io.lattice.cli.recovery;

import io.lattice.proto.recovery.NodeSurvey;
import io.lattice.server.etcdflags.DataFolder;
import io.lattice.server.node.JoinSettings;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/// Writes the shell commands for the nodes of one installation.
///
/// @param node the options that name a node's configuration
/// @param backup the options that name its backup
/// @param joining writes the settings of a node that is to join
/// @param controlPlane whether a control plane defines their addresses
/// @param user the user of the service, or empty if it is the one who runs the commands
/// @param suffix the ending of the directories that are moved aside
record NodeCommands(
        String node,
        String backup,
        JoinSettings joining,
        boolean controlPlane,
        String user,
        String suffix) {

    static String quote(Object word) {
        String text = word.toString();
        return text.matches("[\\w@%+=:,./-]+") ? text : "'" + text.replace("'", "'\\''") + "'";
    }

    /// Returns whether the nodes run as `bin/etcd`.
    boolean etcd() {
        return joining.etcd();
    }

    String service(String action) {
        return "systemctl %s %s".formatted(action, etcd() ? "etcd" : "lattice");
    }

    /// Moves the contents, because a directory may be a mount point or a symbolic link.
    List<String> moveAside(NodeSurvey paths) {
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
        return lines;
    }

    Path restoreTarget(Path data) {
        return etcd() ? DataFolder.ofStore(data) : data;
    }

    List<String> restore(NodeSurvey paths, String options, long bump) {
        String target = quote(restoreTarget(Path.of(paths.getDataDir())));
        String restore =
                "lattice backup restore %s%s --data-dir %s%s"
                        .formatted(backup, options, target, raise(bump));
        return user.isEmpty()
                ? List.of(restore)
                : List.of(restore, "chown -RH %s %s".formatted(quote(user), target));
    }

    String restoreInto(String tenant, String options, long bump) {
        return "lattice backup restore %s%s --tenant %3$s --into %3$s%4$s"
                .formatted(backup, options, quote(tenant), raise(bump));
    }

    String force(long bump) {
        return "%slattice force%s %s"
                .formatted(user.isEmpty() ? "" : asUser(user) + " ", raise(bump), node);
    }

    /// Returns the words that run a command as a user. The user of a container may have no name.
    static String asUser(String name) {
        return (name.matches("\\d+")
                        ? "setpriv --reuid %s --regid %<s --clear-groups"
                        : "runuser -u %s --")
                .formatted(quote(name));
    }

    private static String raise(long bump) {
        return bump == 0 ? "" : " --bump-revision " + bump + " --mark-compacted";
    }
}
