package io.lattice.cli.terminal;

import com.google.common.base.Splitter;
import com.google.common.base.Strings;
import io.lattice.cli.client.ClusterAddress;
import io.lattice.gateway.wire.HostPort;
import java.net.URI;
import java.net.URISyntaxException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/// The options with which a command connects to a cluster. They are etcdctl's, and default to its
/// environment variables.
public final class ClusterConnection {

    private static final String DEFAULT_ENDPOINT = "127.0.0.1:2379";

    @Spec(Spec.Target.MIXEE)
    private CommandSpec spec = CommandSpec.create();

    @Option(
            names = "--endpoints",
            paramLabel = "URL",
            split = ",",
            description =
                    "The cluster's endpoints (default: ETCDCTL_ENDPOINTS, or "
                            + DEFAULT_ENDPOINT
                            + ").")
    private List<String> endpoints = new ArrayList<>();

    @Option(
            names = "--cacert",
            paramLabel = "FILE",
            description = "The CA of the servers' certificates (default: ETCDCTL_CACERT).")
    private @Nullable String ca;

    @Option(
            names = "--cert",
            paramLabel = "FILE",
            description = "The client's certificate (default: ETCDCTL_CERT).")
    private @Nullable String certificate;

    @Option(
            names = "--key",
            paramLabel = "FILE",
            description = "The certificate's key (default: ETCDCTL_KEY).")
    private @Nullable String key;

    @Option(
            names = "--user",
            paramLabel = "NAME[:PASSWORD]",
            description = "The user, if authentication is enabled (default: ETCDCTL_USER).")
    private @Nullable String user;

    @Option(
            names = "--password",
            paramLabel = "PASSWORD",
            description = "The user's password (default: ETCDCTL_PASSWORD).")
    private @Nullable String password;

    @Option(
            names = "--as-tenant",
            paramLabel = "NAME",
            description =
                    "The tenant whose client to be, if the certificate selects none that the endpoints host.")
    private @Nullable String asTenant;

    /// Returns the address of the cluster.
    ///
    /// @param tenant the tenant to name in each call, or null for that of `--as-tenant`
    public ClusterAddress address(Map<String, String> environment, @Nullable String tenant) {
        Path trusted = path("--cacert", orVariable(ca, environment, "CACERT"));
        Path chain = path("--cert", orVariable(certificate, environment, "CERT"));
        Path chainKey = path("--key", orVariable(key, environment, "KEY"));
        if ((chain == null) != (chainKey == null)) {
            throw misused("--cert and --key: found only one of them; allowed both or neither");
        }
        String variable =
                Objects.requireNonNullElse(
                        orVariable(null, environment, "ENDPOINTS"), DEFAULT_ENDPOINT);
        String scheme = trusted != null || chain != null ? "https://" : "http://";
        List<URI> urls =
                (endpoints.isEmpty()
                                ? Splitter.on(',').trimResults().splitToList(variable)
                                : endpoints)
                        .stream().map(endpoint -> url(endpoint, scheme)).toList();
        return new ClusterAddress(
                String.join(",", urls.stream().map(URI::getAuthority).toList()),
                urls,
                trusted,
                chain,
                chainKey,
                login(environment),
                tenant != null ? tenant : asTenant);
    }

    private static @Nullable String orVariable(
            @Nullable String given, Map<String, String> environment, String name) {
        return given != null ? given : Strings.emptyToNull(environment.get("ETCDCTL_" + name));
    }

    private @Nullable Path path(String option, @Nullable String text) {
        if (text != null && !Files.isReadable(Path.of(text))) {
            throw misused(
                    "%s: found \"%s\"; allowed a file that can be read".formatted(option, text));
        }
        return text == null ? null : Path.of(text);
    }

    private URI url(String endpoint, String scheme) {
        try {
            URI url = new URI(endpoint.contains("://") ? endpoint : scheme + endpoint);
            if (HostPort.of(url) == null) {
                throw new URISyntaxException(endpoint, "not the URL of an endpoint");
            }
            return url;
        } catch (URISyntaxException e) {
            throw new ParameterException(
                    spec.commandLine(),
                    "--endpoints: found \"%s\"; allowed host:port, http://host:port or https://host:port"
                            .formatted(endpoint),
                    e);
        }
    }

    private ClusterAddress.@Nullable Login login(Map<String, String> environment) {
        String name = orVariable(user, environment, "USER");
        String secret = orVariable(password, environment, "PASSWORD");
        if (name == null) {
            return null;
        }
        if (secret != null) {
            return new ClusterAddress.Login(name, secret);
        }
        int colon = name.indexOf(':');
        if (colon < 1) {
            throw misused(
                    "--user: found no password; allowed NAME:PASSWORD, or NAME with --password");
        }
        return new ClusterAddress.Login(name.substring(0, colon), name.substring(colon + 1));
    }

    private ParameterException misused(String text) {
        return new ParameterException(spec.commandLine(), text);
    }
}
