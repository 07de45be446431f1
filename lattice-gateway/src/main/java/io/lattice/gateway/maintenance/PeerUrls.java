package io.lattice.gateway.maintenance;

import io.lattice.gateway.wire.HostPort;
import io.lattice.statemachine.txn.Refusal;
import io.lattice.statemachine.txn.RefusalException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/// The peer URLs that clients give members: http or https, a host and a port, and no path, as in etcd's `client/pkg/types/urls.go`. Unix
/// sockets, which etcd takes too, are refused: no Raft port is there.
final class PeerUrls {
    private static final List<String> SCHEMES = List.of("http://", "https://");

    private PeerUrls() {}

    /// The URLs of a new member as etcd keeps them, in order.
    ///
    /// @throws RefusalException if one is none, or there is none
    static List<String> ofNew(List<String> urls) {
        return require(urls).stream().sorted().toList();
    }

    /// The URLs that a member is given instead of its former ones. Others use the first: that is where it is now, if it may stay there.
    ///
    /// @param address where it is, "host:port"
    /// @throws RefusalException if one is none, or there is none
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
