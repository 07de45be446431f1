package io.lattice.cli.setup;

import io.lattice.gateway.security.CertificateAuthority;
import io.lattice.gateway.security.IssuedCertificate;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.ExitCode;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/// A command that writes one certificate into a cluster's directory.
abstract class CertificateCommand implements Callable<Integer> {
    private static final int DAYS_MAX = 3650;

    @Spec private CommandSpec spec = CommandSpec.create();

    @Parameters(
            paramLabel = "DIR",
            description =
                    "The directory that `lattice init` has created, or one with your own ca.crt and ca.key.")
    private Path directory = Path.of("");

    @Option(
            names = "--node",
            paramLabel = "HOST",
            converter = Names.Host.class,
            description = "The name or the IP address of a node's host.")
    private @Nullable String node;

    @Option(
            names = "--client",
            paramLabel = "NAME",
            converter = Names.Identity.class,
            description = "The name of a client, which is its identity.")
    private @Nullable String client;

    @Option(
            names = "--admin",
            paramLabel = "NAME",
            converter = Names.Identity.class,
            description = "The name of an administrator.")
    private @Nullable String administrator;

    @Option(
            names = "--days",
            paramLabel = "N",
            defaultValue = "" + CertificateAuthority.DEFAULT_DAYS,
            description =
                    "How long the certificate is valid, but no longer than the CA's (default: ${DEFAULT-VALUE}).")
    private int days;

    /// Writes a node's certificate.
    abstract void ofNode(ClusterFolder folder, String host, Duration life) throws IOException;

    /// Writes the certificate of a client or an administrator.
    abstract void ofClient(ClusterFolder folder, String name, boolean administers, Duration life)
            throws IOException;

    @Override
    public Integer call() throws IOException {
        if (Stream.of(node, client, administrator).filter(Objects::nonNull).count() != 1) {
            throw mistake("give exactly one of --node, --client and --admin");
        }
        if (days < 1 || days > DAYS_MAX) {
            throw mistake(
                    "invalid value %d for --days: expected 1 to %d".formatted(days, DAYS_MAX));
        }
        ClusterFolder folder = ClusterFolder.open(directory);
        Duration life = Duration.ofDays(days);
        if (node != null) {
            ofNode(folder, node, life);
        } else {
            String name = client != null ? client : Objects.requireNonNull(administrator);
            ofClient(folder, name, client == null, life);
        }
        return ExitCode.OK;
    }

    ParameterException mistake(String message) {
        return new ParameterException(spec.commandLine(), message);
    }

    /// Prints where a certificate is, and what to do with it.
    void report(IssuedCertificate issued, Path folder, String nextStep) {
        PrintWriter out = spec.commandLine().getOut();
        out.printf(
                "lattice: the new certificate in %s is valid until %s%n%s%n",
                folder, issued.certificate().getNotAfter().toInstant(), nextStep);
    }
}
