package io.lattice.cli.setup;

import com.google.common.net.InetAddresses;
import io.lattice.gateway.wire.HostPort;
import java.util.Locale;
import java.util.regex.Pattern;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/// Checks the names that go into certificates. Each also names a folder, and none needs escaping in
/// a configuration file.
final class Names {
    private static final String LABEL = "[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?";
    private static final Pattern HOST_NAME =
            Pattern.compile("(?=.{1,253}$)(%1$s\\.)*(?![0-9]+$)%1$s".formatted(LABEL));
    private static final Pattern IDENTITY = Pattern.compile("[A-Za-z0-9][A-Za-z0-9._@:-]{0,63}");

    private Names() {}

    /// Converts a host name or an IP address to its usual spelling.
    static final class Host implements ITypeConverter<String> {
        @Override
        public String convert(String text) {
            String host = text.strip().toLowerCase(Locale.ROOT);
            if (InetAddresses.isInetAddress(host) && !host.contains("%")) {
                HostPort address = new HostPort(host, ClusterFolder.CLIENT_PORT);
                if (!address.isWildcard()) {
                    return address.host();
                }
            } else if (HOST_NAME.matcher(host).matches()) {
                return host;
            }
            throw new TypeConversionException(
                    "\"%s\" is not the name or the IP address of a host. Give it without a scheme or a port"
                            .formatted(text));
        }
    }

    /// Accepts the common name of a client's certificate.
    static final class Identity implements ITypeConverter<String> {
        @Override
        public String convert(String text) {
            if (!IDENTITY.matcher(text).matches()) {
                throw new TypeConversionException(
                        "\"%s\" is not a valid name: expected 1 to 64 letters, digits, '.', '_', '@', ':' or '-', beginning with a letter or a digit"
                                .formatted(text));
            }
            return text;
        }
    }
}
