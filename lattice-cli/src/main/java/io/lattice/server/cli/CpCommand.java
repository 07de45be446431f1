package io.lattice.server.cli;

import io.lattice.cli.terminal.ParentCommand;
import picocli.CommandLine.Command;

/// Implements `lattice cp`, the parent of the commands that manage the control plane's manifest
/// (the description of tenants and Raft groups). The control plane is a separate etcd or Lattice
/// cluster that stores the manifest.
@Command(
        name = "cp",
        description = {
            "Commands about the manifests in the control plane.",
            "A manifest file is JSON: {\"groups\": {NAME: …}, \"tenants\": {NAME: …}}, as cp show"
                    + " prints it; docs/control-plane.md describes the fields."
        },
        synopsisSubcommandLabel = "COMMAND")
final class CpCommand extends ParentCommand {}
