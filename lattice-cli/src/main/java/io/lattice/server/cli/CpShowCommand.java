package io.lattice.server.cli;

import io.lattice.cli.terminal.OutputFormat;
import io.lattice.cp.client.ControlPlaneClient;
import io.lattice.cp.client.Reading;
import io.lattice.cp.document.ManifestDocuments;
import io.lattice.server.config.ConfigException;
import java.io.IOException;
import java.io.PrintWriter;
import java.util.Map;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

/// Implements `lattice cp show`, which prints the control plane's current manifest (the description
/// of tenants and Raft groups). The control plane is the separate cluster that stores the manifest.
/// If the manifest is invalid, the command prints its raw documents and their problems, and exits
/// with status 1.
@Command(
        name = "show",
        description =
                "Print the control plane's manifest in the format that `lattice cp apply` reads. If the manifest is invalid, print its raw documents and their problems, and exit with status 1.")
final class CpShowCommand implements Callable<Integer> {
    private final Map<String, String> environment;

    @Spec private CommandSpec spec = CommandSpec.create();

    @Mixin private CpConnection connection = new CpConnection();

    CpShowCommand(Map<String, String> environment) {
        this.environment = environment;
    }

    @Override
    public Integer call() throws IOException {
        PrintWriter out = spec.commandLine().getOut();
        PrintWriter err = spec.commandLine().getErr();
        try (ControlPlaneClient client = connection.open(environment)) {
            Reading reading = client.read();
            return switch (ManifestDocuments.parse(reading.values())) {
                case ManifestDocuments.Outcome.Good(ManifestDocuments documents) -> {
                    OutputFormat.printAlways(spec, documents.file());
                    err.printf(
                            "manifest %s at revision %d%n", documents.digest(), reading.revision());
                    yield Main.DONE;
                }
                case ManifestDocuments.Outcome.Refused refused -> {
                    reading.entries()
                            .forEach((key, entry) ->
                                    out.printf("%s%n%s%n", key, entry.value().toStringUtf8()));
                    int _ = CpFiles.report(refused.problems(), err);
                    yield Main.FAILED;
                }
            };
        } catch (ConfigException e) {
            err.println(e.getMessage());
            return Main.MISUSED;
        }
    }
}
