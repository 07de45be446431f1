package io.lattice.gateway.http;

import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// What pages in a browser may do with the client port.
///
/// @param origins whose pages may read answers, as browsers name them; `*` for all
/// @param hosts that requests in plain text may be addressed to; `*` for all. A page can reach the port under a name of its own, and would
///     count as one of the same origin
public record BrowserAccess(List<String> origins, List<String> hosts) {
    public static final List<String> ANY = List.of("*");

    /// As in etcd by default.
    public static final BrowserAccess ALL = new BrowserAccess(ANY, ANY);

    private static final String METHODS = "POST, GET, OPTIONS, PUT, DELETE";
    private static final String HEADERS = "accept, content-type, authorization";

    public BrowserAccess {
        origins = List.copyOf(origins);
        hosts = List.copyOf(hosts);
    }

    /// The headers by which a browser lets a page read the answer; none if it may not.
    ///
    /// @param origin what the request names as its page's
    public Map<String, String> headersFor(@Nullable String origin) {
        String allowed = isAmong(origins, "*") ? "*" : origin;
        return allowed == null || !isAmong(origins, allowed)
                ? Map.of()
                : Map.of(
                        "access-control-allow-origin", allowed,
                        "access-control-allow-methods", METHODS,
                        "access-control-allow-headers", HEADERS);
    }

    /// Whether a request in plain text may have a host, given without a port.
    public boolean allowsHost(String host) {
        return isAmong(hosts, host);
    }

    /// Whether a request may have any host.
    public boolean allowsAnyHost() {
        return isAmong(hosts, "*");
    }

    private static boolean isAmong(List<String> allowed, String found) {
        return allowed.isEmpty() || allowed.contains("*") || allowed.contains(found);
    }
}
