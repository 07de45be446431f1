package io.lattice.server.etcdflags;

import io.lattice.gateway.wire.HostPort;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// An `http` or `https` URL from an etcd option: an address that a member listens on or advertises.
record MemberUrl(boolean secured, HostPort address) {
    private static final String HTTP = "http://";
    private static final String HTTPS = "https://";
    private static final String ALLOWED = "http://HOST:PORT or https://HOST:PORT";

    /// Parses one URL.
    ///
    /// @param option the name of the option that has this value, for messages
    static MemberUrl parse(String option, String text) throws OptionException {
        MemberUrl url = parse(text);
        if (url == null) {
            throw OptionException.of("--%s: found %s; allowed %s".formatted(option, text, ALLOWED));
        }
        return url;
    }

    private static @Nullable MemberUrl parse(String text) {
        boolean secured = text.startsWith(HTTPS);
        if (!secured && !text.startsWith(HTTP)) {
            return null;
        }
        HostPort address = HostPort.parse(text.substring((secured ? HTTPS : HTTP).length()));
        return address == null ? null : new MemberUrl(secured, address);
    }

    /// Parses the URLs of an option. Returns an empty list if the option has no value.
    static List<MemberUrl> list(GivenOptions options, String option) throws OptionException {
        List<MemberUrl> urls = new ArrayList<>();
        for (String text : options.list(option)) {
            urls.add(parse(option, text));
        }
        if (urls.isEmpty() && options.has(option)) {
            throw OptionException.of(
                    "--%s: found %s; allowed %s".formatted(option, options.text(option), ALLOWED));
        }
        return urls;
    }

    /// Returns whether both URLs resolve to the same address and port, regardless of the scheme. A
    /// host may have several names.
    boolean isSamePlace(MemberUrl other) {
        if (address.equals(other.address)) {
            return true;
        }
        try {
            return address.toSocketAddress().equals(other.address.toSocketAddress());
        } catch (IOException unresolved) {
            return false;
        }
    }

    @Override
    public String toString() {
        return (secured ? HTTPS : HTTP) + address;
    }
}
