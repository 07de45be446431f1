package io.lattice.gateway.maintenance;

import io.lattice.gateway.wire.HostPort;
import io.lattice.statemachine.txn.Refusal;
import io.lattice.statemachine.txn.RefusalException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/// Validates and orders the peer URLs that clients assign to members. As in etcd's
/// `client/pkg/types/urls.go`, a URL has the scheme http or https, a host and a port, and no path.
/// Unlike etcd, Lattice refuses Unix sockets, because Raft does not listen on them. A new member's
/// URLs are sorted, whereas an update puts the member's current address first.
final class PeerUrls {
    private static final List<String> SCHEMES = List.of("http://", "https://");

    private PeerUrls() {}

    /// Returns the URLs for a member that is being added, sorted as etcd stores them.
    ///
    /// @throws RefusalException if a URL is invalid or the list is empty
    static List<String> ofNew(List<String> urls) {
        return require(urls).stream().sorted().toList();
    }

    /// Returns the replacement URLs of an existing member. Peers use the first URL, so the member's
    /// current address comes first if it is in the list.
    ///
    /// @param address the member's current address, as "host:port"
    /// @throws RefusalException if a URL is invalid or the list is empty
    static List<String> ofMember(String address, List<String> urls) {
        return require(urls).stream()
                .sorted(Comparator.comparing(url -> !isAt(address, url)))
                .toList();
    }

    private static boolean isAt(String address, String url) {
        return SCHEMES.stream().anyMatch(scheme -> url.equalsIgnoreCase(scheme + address));
    }

    private static List<String> require(List<String> urls) {
        List<String> checked = new ArrayList<>();
        for (String url : urls) {
            String trimmed = url.strip();
            boolean valid =
                    SCHEMES.stream()
                            .anyMatch(scheme ->
                                    trimmed.startsWith(scheme)
                                            && isAddress(trimmed.substring(scheme.length())));
            if (!valid) {
                throw new RefusalException(Refusal.BAD_MEMBER_URLS);
            }
            checked.add(trimmed);
        }
        if (checked.isEmpty()) {
            throw new RefusalException(Refusal.BAD_MEMBER_URLS);
        }
        return checked;
    }

    private static boolean isAddress(String text) {
        HostPort address = HostPort.parse(text);
        return address != null && !address.isWildcard();
    }
}
