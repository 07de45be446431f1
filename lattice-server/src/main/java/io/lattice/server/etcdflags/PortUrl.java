package io.lattice.server.etcdflags;

import io.lattice.gateway.wire.HostPort;
import io.lattice.gateway.wire.ListenAddress;
import io.lattice.gateway.wire.SocketFile;
import java.net.URI;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// A URL from an etcd option: a TCP port or a Unix socket that a member listens on or advertises.
record PortUrl(boolean secured, ListenAddress address) {
    private static final String ALLOWED =
            "http://HOST:PORT, https://HOST:PORT, or unix://PATH or unixs://PATH with a path of at most %d bytes"
                    .formatted(SocketFile.PATH_BYTES_MAX);

    /// Matches the scheme and the place. etcd ignores a user, a query and a fragment.
    private static final Pattern FORM =
            Pattern.compile("(?i)(https?|unixs?):(?://(?:[^/@]*@)?)?([^?#]*)(?:[?#].*)?");

    /// Parses one URL.
    ///
    /// @param option the name of the option that has this value, for messages
    static PortUrl parse(String option, String text) throws OptionException {
        Matcher form = FORM.matcher(text.strip());
        if (form.matches()) {
            String scheme = form.group(1).toLowerCase(Locale.ROOT);
            String place = form.group(2);
            ListenAddress address =
                    scheme.startsWith("unix")
                            ? SocketFile.of(unescaped(place))
                            : HostPort.parseBind(
                                    place.replace("%25", "%").replaceFirst(":0*$", ":any"));
            if (address != null) {
                return new PortUrl(scheme.endsWith("s"), address);
            }
        }
        throw OptionException.of(
                "invalid URL \"%s\" for --%s: expected %s".formatted(text, option, ALLOWED));
    }

    /// Decodes the percent escapes of a path. A path with a malformed escape is taken literally.
    private static String unescaped(String path) {
        return path.matches("(?:[^%]|%\\p{XDigit}{2})*+")
                ? URLDecoder.decode(path.replace("+", "%2B"), StandardCharsets.UTF_8)
                : path;
    }

    /// Parses the URLs of an option. Returns an empty list if the option has no value.
    static List<PortUrl> list(GivenOptions options, String option) throws OptionException {
        List<PortUrl> urls = new ArrayList<>();
        for (String text : options.list(option)) {
            urls.add(parse(option, text));
        }
        if (urls.isEmpty() && options.has(option)) {
            throw OptionException.of(
                    "invalid value \"%s\" for --%s: expected %s"
                            .formatted(options.text(option), option, ALLOWED));
        }
        return urls.stream().distinct().toList();
    }

    /// Parses the URLs of an option that names addresses to listen on.
    static List<PortUrl> listens(GivenOptions options, String option) throws OptionException {
        List<PortUrl> urls = list(options, option);
        for (PortUrl url : urls) {
            if (url.address instanceof HostPort(String host, int _)
                    && !host.equals("localhost")
                    && !host.contains(":")
                    && !host.matches("[0-9.]+")) {
                throw OptionException.of(
                        "invalid URL \"%s\" for --%s: expected an IP address or localhost to listen on, not a host name"
                                .formatted(url.uri(), option));
            }
        }
        return urls;
    }

    /// Returns whether the URL names a fixed TCP port, at which other members could call.
    boolean isFixedPort() {
        return address instanceof HostPort port && port.port() != HostPort.ANY_PORT;
    }

    URI uri() {
        return address.url(secured);
    }
}
