package io.lattice.server.cli;

import io.lattice.cli.client.ClusterAddress;
import io.lattice.cli.terminal.AddressParser;
import io.lattice.cp.client.ClientTls;
import io.lattice.cp.client.ControlPlaneClient;
import io.lattice.cp.document.ManifestDocuments;
import io.lattice.gateway.security.SwappableTls;
import io.lattice.gateway.security.TlsFiles;
import io.lattice.gateway.security.TlsMaterial;
import io.lattice.server.config.ConfigException;
import io.lattice.server.config.ConfigLoader;
import io.lattice.server.config.LatticeConfig;
import io.lattice.server.etcdflags.ClientValues;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/// The command-line options with which the `lattice cp` commands connect to the control plane, the
/// separate cluster that stores the description of tenants and Raft groups. They name either a
/// node's configuration file, or endpoints and TLS files in the style of etcdctl. etcdctl's variables
/// are ignored, because they usually name the cluster that the control plane describes.
final class CpConnection {
    private static final Duration PATIENCE = Duration.ofSeconds(5);

    @Spec(Spec.Target.MIXEE)
    private CommandSpec spec = CommandSpec.create();

    @Option(
            names = "--config",
            paramLabel = "FILE",
            description = "Connect with the control_plane section of this node configuration file.")
    private @Nullable Path config;

    @Option(
            names = "--endpoints",
            paramLabel = "URL",
            split = ",",
            description = "The control plane's etcd v3 endpoints, instead of --config.")
    private List<String> endpoints = new ArrayList<>();

    @Option(
            names = "--cacert",
            paramLabel = "FILE",
            description = "The CA file for verifying the servers' certificates.")
    private @Nullable Path ca;

    @Option(names = "--cert", paramLabel = "FILE", description = "The client certificate.")
    private @Nullable Path certificate;

    @Option(
            names = "--key",
            paramLabel = "FILE",
            description = "The private key of the client certificate.")
    private @Nullable Path key;

    @Option(
            names = {"--command-timeout", "--dial-timeout"},
            paramLabel = "TIME",
            description = "How long a request to one endpoint may take (default: 5s).")
    private List<String> timeouts = new ArrayList<>();

    /// Opens a client for the control plane that the options name.
    ///
    /// @throws ConfigException if the configuration file is invalid
    /// @throws IOException if the certificates cannot be used
    ControlPlaneClient open(Map<String, String> environment) throws ConfigException, IOException {
        return open(environment, ManifestDocuments.PREFIX);
    }

    /// Does the same for the keys under another prefix.
    ControlPlaneClient open(Map<String, String> environment, String prefix)
            throws ConfigException, IOException {
        Logging.errorsOnly();
        Path file = config;
        if ((file == null) == endpoints.isEmpty()) {
            throw misused(
                    file == null
                            ? "the control plane is not specified. Pass either --config FILE or --endpoints URL."
                            : "--config and --endpoints cannot be used together");
        }
        if (file == null) {
            ClusterAddress address =
                    new AddressParser(spec).address(endpoints, ca, certificate, key, null);
            return client(address.endpoints(), tlsFiles(), prefix);
        }
        if (ca != null || certificate != null || key != null) {
            throw misused(
                    "--cacert, --cert and --key can be used only with --endpoints, not with --config");
        }
        LatticeConfig.ControlPlane controlPlane =
                ConfigLoader.load(file, environment, Map.of()).controlPlane();
        if (controlPlane.endpoints().isEmpty()) {
            throw misused(
                    file
                            + " does not set control_plane.endpoints. Set that key, or pass --endpoints instead of --config.");
        }
        return client(controlPlane.endpoints(), controlPlane.tls(), prefix);
    }

    /// Returns the node's configuration that `--config` names, or null without that option.
    @Nullable LatticeConfig node(Map<String, String> environment) throws ConfigException {
        return config == null ? null : ConfigLoader.load(config, environment, Map.of());
    }

    private ParameterException misused(String text) {
        return new ParameterException(spec.commandLine(), text);
    }

    private @Nullable TlsFiles tlsFiles() {
        Path chain = certificate;
        Path chainKey = key;
        Path trusted = ca;
        if (chain == null && chainKey == null && trusted == null) {
            return null;
        }
        if (chain == null || chainKey == null || trusted == null) {
            throw misused(
                    "--cacert, --cert and --key must be used together. Pass all three, or none.");
        }
        return new TlsFiles(chain, chainKey, trusted);
    }

    private ControlPlaneClient client(List<URI> urls, @Nullable TlsFiles files, String prefix)
            throws IOException {
        boolean secure = urls.stream().anyMatch(url -> "https".equals(url.getScheme()));
        if (secure && files == null) {
            throw misused("https endpoints need --cacert, --cert and --key");
        }
        ClientTls tls = null;
        if (secure && files != null) {
            SwappableTls material = new SwappableTls(TlsMaterial.load(files));
            tls = new ClientTls(material.keyManager(), material.trustManager());
        }
        return new ControlPlaneClient(urls, tls, prefix, patience(), System::nanoTime);
    }

    /// A request includes its connection, so the two timeouts add up.
    private Duration patience() {
        Duration sum = Duration.ZERO;
        for (String text : timeouts) {
            Duration time = ClientValues.duration(text);
            if (time == null || !time.isPositive() || time.toDays() > 0) {
                throw misused(
                        "invalid value \"%s\" for --command-timeout or --dial-timeout: expected a duration above 0 and below 24h, such as 500ms, 5s or 1m"
                                .formatted(text));
            }
            sum = sum.plus(time);
        }
        return sum.isZero() ? PATIENCE : sum;
    }
}
