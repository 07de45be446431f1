package io.lattice.cli.terminal;

import io.lattice.cli.client.ClusterAddress;
import io.lattice.cli.client.ClusterPin;
import io.lattice.cli.client.Transport;
import io.lattice.gateway.wire.HostPort;
import java.net.URI;
import java.net.URISyntaxException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParameterException;

/// Turns the connection options of a command into a [ClusterAddress]. It reads no environment variables.
/// The methods throw [ParameterException] for a wrong value.
public final class AddressParser {
    private final CommandSpec spec;
    private final Transport transport;

    /// The option that names one of several clusters, or null if the options have etcdctl's names.
    private final @Nullable String side;

    /// Creates the parser of `--endpoints`, `--cacert` and etcdctl's other options.
    public AddressParser(CommandSpec spec) {
        this(spec, null, Transport.DEFAULT);
    }

    /// Creates a parser whose addresses have certain timeouts and TLS settings.
    ///
    /// @param side the option with the endpoints of one of several clusters, such as `--from`, with which
    ///     its other options begin; otherwise null
    public AddressParser(CommandSpec spec, @Nullable String side, Transport transport) {
        this.transport = transport;
        this.spec = spec;
        this.side = side;
    }

    /// Returns the address. An endpoint without a scheme uses TLS if any certificate is given.
    public ClusterAddress address(
            List<String> endpoints,
            @Nullable Path ca,
            @Nullable Path certificate,
            @Nullable Path key,
            ClusterAddress.@Nullable Login login) {
        requireReadable("cacert", ca);
        requireReadable("cert", certificate);
        requireReadable("key", key);
        if ((certificate == null) != (key == null)) {
            throw misused(
                    "%s and %s must be given together".formatted(option("cert"), option("key")));
        }
        List<URI> urls =
                urls(
                        side == null ? "--endpoints" : side,
                        endpoints,
                        ca != null || certificate != null || transport.wantsTls()
                                ? "https"
                                : "http");
        String name =
                side == null
                        ? String.join(",", urls.stream().map(URI::getAuthority).toList())
                        : side;
        return new ClusterAddress(
                name, urls, ca, certificate, key, login, null, transport, new ClusterPin());
    }

    /// Parses the URLs of an option, and leaves out repetitions.
    ///
    /// @param scheme the scheme of a bare `host:port`
    public List<URI> urls(String option, List<String> given, String scheme) {
        if (given.isEmpty()) {
            throw misused(option + " needs at least one URL");
        }
        return given.stream().map(text -> url(option, text, scheme)).distinct().toList();
    }

    private URI url(String option, String text, String scheme) {
        try {
            URI url = new URI(text.contains("://") ? text : scheme + "://" + text);
            if (HostPort.of(url) == null) {
                throw new URISyntaxException(text, "not the URL of an endpoint");
            }
            return url;
        } catch (URISyntaxException e) {
            throw new ParameterException(
                    spec.commandLine(),
                    "invalid value \"%s\" for %s: expected host:port, http://host:port or https://host:port"
                            .formatted(text, option),
                    e);
        }
    }

    /// Returns the login, or null without a user.
    ///
    /// @param user the name if there is a password, and otherwise `NAME:PASSWORD`, or a name whose
    ///     password is asked for
    public ClusterAddress.@Nullable Login login(@Nullable String user, @Nullable String password) {
        if (user == null) {
            return null;
        }
        if (password != null) {
            return new ClusterAddress.Login.Password(user, password);
        }
        int colon = user.indexOf(':');
        String typed =
                colon < 0 && !user.isEmpty()
                        ? Terminals.askPassword(
                                side == null ? "Password: " : "Password for %s: ".formatted(side))
                        : null;
        if (typed != null) {
            return new ClusterAddress.Login.Password(user, typed);
        }
        if (colon < 1) {
            throw misused(
                    "%s has no password, and there is no terminal to ask for one. Pass NAME:PASSWORD%s."
                            .formatted(
                                    option("user"),
                                    side == null ? ", or NAME with --password" : ""));
        }
        return new ClusterAddress.Login.Password(
                user.substring(0, colon), user.substring(colon + 1));
    }

    private void requireReadable(String name, @Nullable Path file) {
        if (file != null && !Files.isReadable(file)) {
            throw misused(
                    "cannot read %s \"%s\". Check that the file exists and is readable by this user."
                            .formatted(option(name), file));
        }
    }

    private String option(String name) {
        return side == null ? "--" + name : side + "-" + name;
    }

    private ParameterException misused(String text) {
        return new ParameterException(spec.commandLine(), text);
    }
}
