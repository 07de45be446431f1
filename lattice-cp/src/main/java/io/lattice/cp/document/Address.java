package io.lattice.cp.document;

import java.net.InetAddress;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// A parsed `host:port` from a manifest document. Different spellings of the same host and port are
/// equal. Host names are not resolved.
///
/// @param host a name in lower case, or an [InetAddress]
record Address(Object host, int port) {
    /// Allows underscores, which occur in container names but which Java's URLs reject in hosts.
    private static final Pattern FORM =
            Pattern.compile(
                    "(?<host>\\[[0-9A-Fa-f:.]+(?:%[0-9A-Za-z._-]+)?]|[0-9A-Za-z._-]+):(?<port>[0-9]{1,5})");

    private static final int PORT_MAX = 65_535;

    /// Parses an address, or returns null if the text is not one.
    static @Nullable Address parse(String text) {
        Matcher matcher = FORM.matcher(text);
        if (!matcher.matches()) {
            return null;
        }
        int port = Integer.parseInt(matcher.group("port"));
        Object host = host(matcher.group("host"));
        // An IPv6 zone name is meaningful only on its own machine.
        boolean isNone = host instanceof String name && name.startsWith("[") && !name.contains("%");
        return port >= 1 && port <= PORT_MAX && !isNone ? new Address(host, port) : null;
    }

    /// Returns a key that is equal for all spellings of a host.
    static Object host(String host) {
        if (Character.isLetter(host.charAt(0))) {
            return host.toLowerCase(Locale.ROOT);
        }
        try {
            return InetAddress.ofLiteral(
                    host.startsWith("[") && host.endsWith("]")
                            ? host.substring(1, host.length() - 1)
                            : host);
        } catch (IllegalArgumentException aName) {
            return host.toLowerCase(Locale.ROOT);
        }
    }

    /// Returns whether this is a wildcard address, which other nodes cannot dial.
    boolean isWildcard() {
        return host instanceof InetAddress address && address.isAnyLocalAddress();
    }

    /// Returns whether two texts denote the same address. An invalid address equals only the
    /// identical text.
    static boolean same(String one, String other) {
        return key(one).equals(key(other));
    }

    /// Returns a map key that is equal for all spellings of an address.
    static Object key(String text) {
        Address address = parse(text);
        return address == null ? text : address;
    }
}
