package io.lattice.gateway.http;

import com.google.common.net.InetAddresses;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// The client port's rules for requests from web pages: CORS origins and a Host allowlist.
///
/// @param origins the origins whose pages may use the port, as browsers send them; `*` for all
/// @param servesOthers whether the requests of other pages are executed, as in etcd. Such a page
///     cannot read the response, but it can change keys
/// @param hosts the allowed Host values of plaintext requests; `*` for all. This prevents DNS
///     rebinding, where a page reaches the port under its own host name and counts as same-origin
public record BrowserAccess(List<String> origins, boolean servesOthers, List<String> hosts) {
    public static final List<String> ANY = List.of("*");

    /// Allows all origins and hosts, which is etcd's default.
    public static final BrowserAccess ALL = new BrowserAccess(ANY, true, ANY);

    /// Refuses no request, and lets no foreign page read a response. It suits a port that changes
    /// nothing.
    public static final BrowserAccess UNREADABLE = new BrowserAccess(List.of(), true, ANY);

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

    /// Returns whether a request with this Origin header may be executed.
    boolean allowsOrigin(String origin) {
        return servesOthers || isAmong(origins, origin);
    }

    /// Returns whether a plaintext request may be addressed to this host, given without a port.
    boolean allowsHost(String host) {
        return hosts.isEmpty() || isAmong(hosts, host);
    }

    /// Returns whether no foreign page can come from this host, given without a port. The owner of
    /// any other name can point it at the node after the page has loaded.
    boolean isOwnHost(String host) {
        return host.equals("localhost")
                || InetAddresses.isInetAddress(host)
                || hosts.contains(host);
    }

    private static boolean isAmong(List<String> allowed, String found) {
        return allowed.contains("*") || allowed.contains(found);
    }
}
