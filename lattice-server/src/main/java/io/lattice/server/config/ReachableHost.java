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

/// By which host clients on other machines reach a port of this one that listens on every interface.
final class ReachableHost {
    private ReachableHost() {}

    /// An address of this machine, or what the certificate calls it, since clients accept nothing else.
    ///
    /// @param certificate of the port; null for plain text
    /// @return empty if there is none that clients elsewhere could use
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
            // The caller names what it has instead, and says so.
            return Optional.empty();
        }
    }

    /// Those of the first interface first, which is the network's rather than a container's; IPv4 before IPv6.
    private static List<InetAddress> addresses() throws SocketException {
        return NetworkInterface.networkInterfaces()
                .filter(ReachableHost::isUp)
                .sorted(Comparator.comparingInt(NetworkInterface::getIndex))
                .flatMap(NetworkInterface::inetAddresses)
                .filter(address -> !address.isLoopbackAddress() && !address.isLinkLocalAddress())
                .sorted(Comparator.comparing(address -> !(address instanceof Inet4Address)))
                .toList();
    }

    /// Without the interface, which means nothing elsewhere.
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
