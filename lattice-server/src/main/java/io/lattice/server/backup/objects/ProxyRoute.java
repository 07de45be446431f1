package io.lattice.server.backup.objects;

import com.google.common.base.Splitter;
import com.google.common.net.InetAddresses;
import java.io.IOException;
import java.math.BigInteger;
import java.net.Authenticator;
import java.net.HttpURLConnection;
import java.net.InetSocketAddress;
import java.net.PasswordAuthentication;
import java.net.Proxy;
import java.net.ProxySelector;
import java.net.URI;
import java.net.URISyntaxException;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import javax.net.ssl.HttpsURLConnection;
import org.jspecify.annotations.Nullable;

/// Opens connections through the proxy that Java's properties or else the usual variables name, and
/// gives that proxy its password. Immutable.
final class ProxyRoute extends Authenticator {

    private static final int DEFAULT_PORT = 80;

    /// As in Go and in Java's own default, this machine is never reached through a proxy.
    private static final String LOCAL = "localhost,127.0.0.0/8,::1,";

    /// Null leaves the choice to Java's properties.
    private final @Nullable Proxy proxy;

    /// The user and the password with a colon between them, or null.
    private final @Nullable String login;

    private final List<String> exceptions;

    private ProxyRoute(@Nullable Proxy proxy, @Nullable String login, String exceptions) {
        this.proxy = proxy;
        this.login = login == null || login.contains(":") ? login : login + ":";
        this.exceptions =
                Splitter.onPattern("[,\\s]")
                        .omitEmptyStrings()
                        .splitToList(exceptions.toLowerCase(Locale.ROOT));
    }

    /// Returns the route to servers with the scheme `http` or `https`.
    static ProxyRoute of(String scheme, SdkSettings settings) throws IOException {
        String name = scheme.toUpperCase(Locale.ROOT) + "_PROXY";
        String value = settings.variable(name, scheme + "_proxy");
        if (value == null || System.getProperty(scheme + ".proxyHost") != null) {
            String user = System.getProperty(scheme + ".proxyUser");
            return new ProxyRoute(
                    null,
                    user == null
                            ? null
                            : user + ":" + System.getProperty(scheme + ".proxyPassword", ""),
                    "");
        }
        URI url = parse(value.contains("://") ? value : "http://" + value);
        if (url == null || url.getHost() == null || !"http".equals(url.getScheme())) {
            throw new IOException(
                    "invalid value \"%s\" for %s: expected http://[USER:PASSWORD@]HOST[:PORT], with special characters percent-encoded"
                            .formatted(value.replaceFirst("(?s)^(\\w+://)?.*@", "$1***@"), name));
        }
        return new ProxyRoute(
                new Proxy(
                        Proxy.Type.HTTP,
                        InetSocketAddress.createUnresolved(
                                url.getHost(), url.getPort() < 0 ? DEFAULT_PORT : url.getPort())),
                url.getUserInfo(),
                LOCAL + Objects.requireNonNullElse(settings.variable("NO_PROXY", "no_proxy"), ""));
    }

    private static @Nullable URI parse(String text) {
        try {
            return new URI(text);
        } catch (URISyntaxException quotesThePassword) {
            return null;
        }
    }

    /// Returns a connection that has not contacted anybody yet.
    HttpURLConnection open(URI url) throws IOException {
        Proxy chosen = select(url);
        HttpURLConnection connection = (HttpURLConnection) url.toURL().openConnection(chosen);
        if (login != null && chosen.type() == Proxy.Type.HTTP) {
            if (connection instanceof HttpsURLConnection) {
                connection.setAuthenticator(this);
            } else {
                // Java cannot repeat a streamed request after the proxy's challenge.
                connection.setRequestProperty(
                        "Proxy-Authorization",
                        "Basic "
                                + Base64.getEncoder()
                                        .encodeToString(login.getBytes(StandardCharsets.UTF_8)));
            }
        }
        return connection;
    }

    Proxy select(URI url) {
        if (proxy == null) {
            return ProxySelector.getDefault().select(url).getFirst();
        }
        return exceptions.stream().anyMatch(exception -> covers(exception, url))
                ? Proxy.NO_PROXY
                : proxy;
    }

    /// Returns whether an entry of `NO_PROXY` names a server, its domain or its network.
    private static boolean covers(String exception, URI url) {
        String host = url.getHost().toLowerCase(Locale.ROOT).replaceAll("[\\[\\]]", "");
        if (exception.matches("[^/]+/\\d{1,3}")) {
            int slash = exception.indexOf('/');
            return isInNetwork(
                    host,
                    exception.substring(0, slash),
                    Integer.parseInt(exception.substring(slash + 1)));
        }
        String domain = "." + exception.replaceFirst("^\\*?\\.", "");
        int port =
                url.getPort() >= 0
                        ? url.getPort()
                        : "https".equals(url.getScheme()) ? 443 : DEFAULT_PORT;
        return exception.equals("*")
                || ("." + host).endsWith(domain)
                || ("." + host + ":" + port).endsWith(domain);
    }

    private static boolean isInNetwork(String host, String network, int bits) {
        if (!InetAddresses.isInetAddress(host) || !InetAddresses.isInetAddress(network)) {
            return false;
        }
        byte[] one = InetAddresses.forString(host).getAddress();
        byte[] other = InetAddresses.forString(network).getAddress();
        return one.length == other.length
                && new BigInteger(1, one).xor(new BigInteger(1, other)).bitLength()
                        <= one.length * Byte.SIZE - bits;
    }

    @Override
    protected @Nullable PasswordAuthentication getPasswordAuthentication() {
        if (login == null || getRequestorType() != RequestorType.PROXY) {
            return null;
        }
        int colon = login.indexOf(':');
        return new PasswordAuthentication(
                login.substring(0, colon), login.substring(colon + 1).toCharArray());
    }
}
