package io.lattice.server.config;

import io.lattice.gateway.security.SubjectNames;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.net.SocketException;
import java.security.cert.X509Certificate;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Finds a host name or IP address at which remote clients can reach a local port that listens on
/// all interfaces. The result is used in the default advertised client URL.
final class ReachableHost {
    private ReachableHost() {}

    /// Returns an address of this machine. With TLS, returns an address or DNS name that the
    /// certificate lists, because clients accept no other.
    ///
    /// @param certificate the port's certificate; null for plain text
    /// @return the host, or empty if there is none that remote clients could use
    static Optional<String> find(@Nullable X509Certificate certificate) {
        try {
            List<InetAddress> own = addresses();
            if (certificate == null) {
                return own.stream().findFirst().map(ReachableHost::text);
            }
            List<InetAddress> certified =
                    SubjectNames.alternative(certificate, SubjectNames.IP_ADDRESS).stream()
                            .map(InetAddress::ofLiteral)
                            .toList();
            return Stream.concat(
                            own.stream().filter(certified::contains).map(ReachableHost::text),
                            SubjectNames.alternative(certificate, SubjectNames.DNS_NAME).stream()
                                    .filter(name ->
                                            !name.startsWith("*") && !name.equals("localhost")))
                    .findFirst();
        } catch (SocketException e) {
            // The caller falls back to the address that it has, and a notice reports that.
            return Optional.empty();
        }
    }

    /// Returns this machine's external addresses, IPv4 before IPv6 and then by interface index. The
    /// first interface is more likely the real network than a container's.
    private static List<InetAddress> addresses() throws SocketException {
        return NetworkInterface.networkInterfaces()
                .filter(ReachableHost::isUp)
                .sorted(Comparator.comparingInt(NetworkInterface::getIndex))
                .flatMap(NetworkInterface::inetAddresses)
                .filter(address -> !address.isLoopbackAddress() && !address.isLinkLocalAddress())
                .sorted(Comparator.comparing(address -> !(address instanceof Inet4Address)))
                .toList();
    }

    /// Formats an address without its interface suffix, which is meaningless on other machines.
    private static String text(InetAddress address) {
        return address.getHostAddress().replaceFirst("%.*", "");
    }

    private static boolean isUp(NetworkInterface network) {
        try {
            return network.isUp();
        } catch (SocketException gone) {
            return false;
        }
    }
}
