package io.lattice.server.etcdflags;

import io.lattice.gateway.wire.HostPort;
import java.time.Duration;
import java.util.List;
import javax.naming.NamingException;
import org.jspecify.annotations.Nullable;

/// Reads the values of etcdctl's options, which have the same forms as etcd's.
public final class ClientValues {
    private ClientValues() {}

    /// Returns a duration such as `500ms` or `1m30s`, or null if the text is none.
    public static @Nullable Duration duration(String text) {
        String nanos = ValueKind.DURATION.kept(text);
        return nanos == null ? null : Duration.ofNanos(Long.parseLong(nanos));
    }

    /// Returns the URLs in the SRV records of a domain. Those with TLS take precedence.
    ///
    /// @param suffix the end of the service's name, or null
    /// @param tlsOnly whether the records for plain text are ignored
    /// @throws NamingException if DNS does not respond
    public static List<String> discover(String domain, @Nullable String suffix, boolean tlsOnly)
            throws NamingException {
        String rest = (suffix == null ? "" : "-" + suffix) + "._tcp." + domain;
        List<HostPort> secure = SrvRecords.of("_etcd-client-ssl" + rest);
        return tlsOnly || !secure.isEmpty()
                ? secure.stream().map(place -> "https://" + place).toList()
                : SrvRecords.of("_etcd-client" + rest).stream()
                        .map(place -> "http://" + place)
                        .toList();
    }
}
