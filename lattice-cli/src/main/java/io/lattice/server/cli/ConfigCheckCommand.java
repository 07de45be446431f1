package io.lattice.server.cli;

import io.lattice.server.backup.objects.FolderCheck;
import io.lattice.server.catalog.ConfiguredIdentities;
import io.lattice.server.config.CertificateUses;
import io.lattice.server.config.ConfigException;
import io.lattice.server.config.ConfigLoader;
import io.lattice.server.config.LatticeConfig;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/// Implements `lattice config check`, which reports what `start` would refuse, and the settings that contradict
/// each other.
@Command(
        name = "check",
        description =
                "Check a configuration file, together with the current environment variables, and report all problems. It does not start a node or touch any data.")
final class ConfigCheckCommand implements Callable<Integer> {
    private final Map<String, String> environment;

    @Spec private CommandSpec spec = CommandSpec.create();

    @Parameters(paramLabel = "FILE", description = "The configuration file.")
    private Path file = Path.of("");

    @Option(
            names = "--values-only",
            description =
                    "Check only that each key is known and has a valid value. Files that the configuration refers to need not exist.")
    private boolean valuesOnly;

    ConfigCheckCommand(Map<String, String> environment) {
        this.environment = environment;
    }

    @Override
    public Integer call() throws InterruptedException {
        PrintWriter out = spec.commandLine().getOut();
        try {
            if (valuesOnly) {
                ConfigLoader.checkValues(file);
                out.println(file + ": all keys and values are valid");
                return Main.DONE;
            }
            LatticeConfig config = ConfigLoader.load(file, environment, Map.of());
            requireConsistent(config);
            ConfigLoader.notices(config).forEach(notice -> out.println(file + ": note: " + notice));
            out.printf(
                    "%s: valid: node %s of cluster %s, %s, client port %s%n",
                    file,
                    config.cluster().nodeId(),
                    config.cluster().name(),
                    voters(config),
                    config.grpc().bind());
            return Main.DONE;
        } catch (ConfigException e) {
            spec.commandLine().getErr().println(e.getMessage());
            return Main.MISUSED;
        }
    }

    private void requireConsistent(LatticeConfig config)
            throws ConfigException, InterruptedException {
        List<ConfigException.Problem> problems = new ArrayList<>(config.contradictions());
        try {
            ConfiguredIdentities.requireEnforceable(config);
        } catch (IOException e) {
            problems.add(
                    new ConfigException.Problem(
                            file.toString(), "tenants", String.valueOf(e.getMessage())));
        }
        String unusable = config.backup().s3().credentialsProblem(environment);
        if (unusable != null) {
            problems.add(
                    new ConfigException.Problem(
                            file.toString(),
                            "backup.s3_credentials_path",
                            "the file has no usable credentials (%s). It needs a section [default] with aws_access_key_id and aws_secret_access_key."
                                    .formatted(unusable)));
        }
        String unwritable =
                new FolderCheck(config.backup().to())
                        .writingProblemOfNode(config.paths().dataDir());
        if (!unwritable.isEmpty()) {
            problems.add(new ConfigException.Problem(file.toString(), "backup.to", unwritable));
        }
        defects(config)
                .forEach(defect ->
                        problems.add(
                                new ConfigException.Problem(file.toString(), "TLS files", defect)));
        if (!problems.isEmpty()) {
            throw new ConfigException(problems);
        }
    }

    private static List<String> defects(LatticeConfig config) {
        try {
            return CertificateUses.defects(config);
        } catch (IOException e) {
            return List.of(String.valueOf(e.getMessage()));
        }
    }

    private static String voters(LatticeConfig config) {
        return config.controlPlane().mode() == LatticeConfig.ControlPlaneMode.CLUSTOR
                        || !config.cluster().join().isEmpty()
                ? "voters assigned by the manifest"
                : config.cluster().peers().size() + " voter(s)";
    }
}
