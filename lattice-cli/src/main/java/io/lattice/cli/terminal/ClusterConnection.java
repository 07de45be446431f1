package io.lattice.cli.terminal;

import com.google.common.base.Splitter;
import com.google.common.base.Strings;
import io.lattice.cli.client.ClusterAddress;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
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
        String variable =
                Objects.requireNonNullElse(
                        orVariable(null, environment, "ENDPOINTS"), DEFAULT_ENDPOINT);
        AddressParser parser = new AddressParser(spec);
        return parser.address(
                        endpoints.isEmpty()
                                ? Splitter.on(',').trimResults().splitToList(variable)
                                : endpoints,
                        path(orVariable(ca, environment, "CACERT")),
                        path(orVariable(certificate, environment, "CERT")),
                        path(orVariable(key, environment, "KEY")),
                        parser.login(
                                orVariable(user, environment, "USER"),
                                orVariable(password, environment, "PASSWORD")))
                .withTenant(tenant != null ? tenant : asTenant);
    }

    private static @Nullable String orVariable(
            @Nullable String given, Map<String, String> environment, String name) {
        return given != null ? given : Strings.emptyToNull(environment.get("ETCDCTL_" + name));
    }

    private static @Nullable Path path(@Nullable String text) {
        return text == null ? null : Path.of(text);
    }
}
