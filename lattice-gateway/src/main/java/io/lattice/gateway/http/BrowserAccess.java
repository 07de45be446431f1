package io.lattice.gateway.http;

import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// The client port's rules for requests from web pages: CORS origins and a Host allowlist.
///
/// @param origins the origins whose pages may read responses, as browsers send them; `*` for all
/// @param hosts the allowed Host values of plaintext requests; `*` for all. This prevents DNS
///     rebinding, where a page reaches the port under its own host name and counts as same-origin
public record BrowserAccess(List<String> origins, List<String> hosts) {
    public static final List<String> ANY = List.of("*");

    /// Allows all origins and hosts, which is etcd's default.
    public static final BrowserAccess ALL = new BrowserAccess(ANY, ANY);

    private static final String METHODS = "POST, GET, OPTIONS, PUT, DELETE";
    private static final String HEADERS = "accept, content-type, authorization";

    public BrowserAccess {
        origins = List.copyOf(origins);
        hosts = List.copyOf(hosts);
    }

    /// Returns the CORS headers that let a page read the response, or none if its origin is not
    /// allowed.
    ///
    /// @param origin the request's Origin header
    public Map<String, String> headersFor(@Nullable String origin) {
        String allowed = isAmong(origins, "*") ? "*" : origin;
        return allowed == null || !isAmong(origins, allowed)
                ? Map.of()
                : Map.of(
                        "access-control-allow-origin", allowed,
                        "access-control-allow-methods", METHODS,
                        "access-control-allow-headers", HEADERS);
    }

    /// Returns whether a plaintext request may be addressed to this host, given without a port.
    public boolean allowsHost(String host) {
        return isAmong(hosts, host);
    }

    /// Returns whether all hosts are allowed.
    public boolean allowsAnyHost() {
        return isAmong(hosts, "*");
    }

    private static boolean isAmong(List<String> allowed, String found) {
        return allowed.isEmpty() || allowed.contains("*") || allowed.contains(found);
    }
}
