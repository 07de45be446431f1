package io.lattice.cli.setup;

import io.lattice.statemachine.storage.FileTrees;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.Objects;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.ExitCode;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/// Implements `lattice init DIR`, which generates the certificates and configuration files of a
/// cluster.
@Command(
        name = "init",
        sortOptions = false,
        description = {
            "Generate the certificates and configuration files for a new cluster.",
            "With --hosts, the cluster is closed and uses mutual TLS. DIR gets its CA, a folder for each host in DIR/nodes, an administrator's certificate in DIR/clients, and the script DIR/deploy, which installs and starts the nodes over SSH.",
            "With --dev, all nodes run on this machine. DIR/tls holds the certificates, each node gets a file such as DIR/n1/lattice.toml, and DIR/etcdctl.env sets the environment variables for etcdctl."
        })
public final class InitCommand implements Callable<Integer> {
    @Spec private CommandSpec spec = CommandSpec.create();

    @Parameters(
            paramLabel = "DIR",
            description = "The directory for the files. It must be empty, or not exist yet.")
    private Path directory = Path.of("");

    @Mixin private ProductionCluster production = new ProductionCluster();

    @Option(
            names = "--dev",
            description = "Create a development cluster, with all nodes on the loopback interface.")
    private boolean dev;

    @Mixin private DevCluster development = new DevCluster();

    @Override
    public Integer call() throws IOException {
        Path target = directory.toAbsolutePath().normalize();
        PrintWriter out = spec.commandLine().getOut();
        if (dev) {
            refuseOptionsOf("production", "%s and --dev cannot be used together");
            development.check(spec);
            requireEmpty(target);
            development.write(target, out);
        } else {
            refuseOptionsOf("development", "%s can be used only with --dev");
            production.check(spec, target);
            requireEmpty(target);
            production.write(target, out);
        }
        return ExitCode.OK;
    }

    private void refuseOptionsOf(String mixin, String message) {
        for (OptionSpec option : Objects.requireNonNull(spec.mixins().get(mixin)).options()) {
            if (spec.commandLine().getParseResult().hasMatchedOption(option)) {
                throw new ParameterException(
                        spec.commandLine(), message.replace("%s", option.longestName()));
            }
        }
    }

    private static void requireEmpty(Path target) throws IOException {
        if (FileTrees.exists(target)
                && !(FileTrees.isDirectory(target) && FileTrees.list(target).isEmpty())) {
            throw new IOException(
                    target
                            + " exists and is not an empty directory. Choose a new or empty directory.");
        }
    }
}
