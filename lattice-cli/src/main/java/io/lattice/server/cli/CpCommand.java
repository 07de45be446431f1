package io.lattice.server.cli;

import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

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
final class CpCommand implements Runnable {
    @Spec private CommandSpec spec = CommandSpec.create();

    @Override
    public void run() {
        throw new ParameterException(spec.commandLine(), "a command is missing");
    }
}
