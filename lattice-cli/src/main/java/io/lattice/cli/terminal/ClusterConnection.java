package io.lattice.cli.terminal;

import static io.lattice.cli.terminal.TransportOptions.orVariable;

import com.google.common.base.Splitter;
import io.lattice.cli.client.ClusterAddress;
import io.lattice.cli.client.Transport;
import io.lattice.server.etcdflags.ClientValues;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import javax.naming.NamingException;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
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
    private @Nullable Path ca;

    @Option(
            names = "--cert",
            paramLabel = "FILE",
            description = "The client's certificate (default: ETCDCTL_CERT).")
    private @Nullable Path certificate;

    @Option(
            names = "--key",
            paramLabel = "FILE",
            description = "The certificate's key (default: ETCDCTL_KEY).")
    private @Nullable Path key;

    @Option(
            names = "--user",
            paramLabel = "NAME[:PASSWORD]",
            description =
                    "The user, if authentication is enabled (default: ETCDCTL_USER). Prompts for the password if none is given.")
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
                    "Connect as a client of this tenant, if the certificate selects no tenant that the endpoints host.")
    private @Nullable String asTenant;

    @Option(
            names = "--auth-jwt-token",
            paramLabel = "TOKEN",
            description = "Authenticate with this JWT instead of --user.")
    private @Nullable String token;

    @Option(
            names = {"--discovery-srv", "-d"},
            paramLabel = "DOMAIN",
            description = "Find the endpoints in this domain's SRV records.")
    private @Nullable String domain;

    @Option(
            names = "--discovery-srv-name",
            paramLabel = "NAME",
            description = "The suffix of the service name in the SRV records of --discovery-srv.")
    private @Nullable String service;

    @Mixin private TransportOptions transport = new TransportOptions();

    /// Kept so that a command asks for its password once, and stays with one cluster.
    private @Nullable ClusterAddress address;

    /// Returns the address of the cluster.
    ///
    /// @param tenant the tenant to name in each call, or null for that of `--as-tenant`
    public ClusterAddress address(Map<String, String> environment, @Nullable String tenant) {
        if (address == null) {
            address = parse(environment);
        }
        return address.withTenant(tenant != null ? tenant : asTenant);
    }

    private ClusterAddress parse(Map<String, String> environment) {
        Transport settings = transport.transport(spec.commandLine(), environment);
        AddressParser parser = new AddressParser(spec, null, settings);
        Path trusted = path(orVariable(ca, environment, "cacert"));
        Path own = path(orVariable(certificate, environment, "cert"));
        return parser.address(
                endpoints(environment, trusted != null || own != null || settings.wantsTls()),
                trusted,
                own,
                path(orVariable(key, environment, "key")),
                login(parser, environment));
    }

    private ClusterAddress.@Nullable Login login(
            AddressParser parser, Map<String, String> environment) {
        String name = orVariable(user, environment, "user");
        String held = orVariable(token, environment, "auth-jwt-token");
        if (token != null && user != null) {
            throw new ParameterException(
                    spec.commandLine(), "--user and --auth-jwt-token cannot be used together");
        }
        return held != null && (token != null || name == null)
                ? new ClusterAddress.Login.Token(held)
                : parser.login(name, orVariable(password, environment, "password"));
    }

    private List<String> endpoints(Map<String, String> environment, boolean tls) {
        if (!endpoints.isEmpty()) {
            return endpoints;
        }
        String listed = orVariable(null, environment, "endpoints");
        String searched = orVariable(domain, environment, "discovery-srv");
        if (searched == null || (domain == null && listed != null)) {
            return Splitter.on(',')
                    .trimResults()
                    .splitToList(Objects.requireNonNullElse(listed, DEFAULT_ENDPOINT));
        }
        String records = "_etcd-client%s._tcp".formatted(tls ? "-ssl" : "");
        try {
            List<String> found =
                    ClientValues.discover(
                            searched, orVariable(service, environment, "discovery-srv-name"), tls);
            if (found.isEmpty()) {
                throw new ParameterException(
                        spec.commandLine(),
                        "--discovery-srv: the domain \"%s\" has no SRV records for %s. Check the domain, or pass --endpoints."
                                .formatted(searched, records));
            }
            return found;
        } catch (NamingException e) {
            throw new ParameterException(
                    spec.commandLine(),
                    "--discovery-srv: the DNS lookup of the SRV records for %s in \"%s\" failed. Check the domain and the name server, or pass --endpoints."
                            .formatted(records, searched),
                    e);
        }
    }

    private static @Nullable Path path(@Nullable String text) {
        return text == null ? null : Path.of(text);
    }
}
