package io.lattice.cli.terminal;

import com.google.common.base.Strings;
import io.lattice.cli.client.Transport;
import io.lattice.server.etcdflags.ClientValues;
import java.time.Duration;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;

/// etcdctl's options for timeouts and TLS.
public final class TransportOptions {
    private static final Duration TIME_MAX = Duration.ofDays(1);
    private static final Pattern HOST =
            Pattern.compile("[A-Za-z0-9]([A-Za-z0-9.-]{0,251}[A-Za-z0-9])?");

    @Option(
            names = "--command-timeout",
            paramLabel = "TIME",
            description = "How long one request may take, with its retries, such as 5s.")
    private @Nullable String commandTimeout;

    @Option(
            names = "--dial-timeout",
            paramLabel = "TIME",
            description = "How long the first connection may take (default: 10s).")
    private @Nullable String dialTimeout;

    @Option(
            names = "--keepalive-time",
            paramLabel = "TIME",
            description =
                    "How long a connection may be idle before the node is pinged (default and minimum: 10s).")
    private @Nullable String keepAliveTime;

    @Option(
            names = "--keepalive-timeout",
            paramLabel = "TIME",
            description = "How long a ping may take (default: 5s).")
    private @Nullable String keepAliveTimeout;

    @Option(
            names = "--tls-server-name",
            paramLabel = "HOST",
            description =
                    "The host name to expect in the servers' certificates, for example when connecting through a forwarded port.")
    private @Nullable String serverName;

    @Option(
            names = "--insecure-skip-tls-verify",
            description = "Accept any server certificate. An impostor can then read the password.")
    private @Nullable Boolean skipsVerification;

    @Option(
            names = "--insecure-transport",
            description =
                    "Pass --insecure-transport=false to use TLS even without --cacert or --cert.")
    private @Nullable Boolean insecureTransport;

    /// Returns the settings, which default to etcdctl's variables in `environment`.
    public Transport transport(CommandLine command, Map<String, String> environment) {
        Values values = new Values(command, environment);
        if (serverName != null && !HOST.matcher(serverName).matches()) {
            throw values.misused("tls-server-name", serverName, "a host name");
        }
        boolean verifies = !values.flag("insecure-skip-tls-verify", skipsVerification, false);
        return new Transport(
                values.time("dial-timeout", dialTimeout),
                values.time("command-timeout", commandTimeout),
                values.time("keepalive-time", keepAliveTime),
                values.time("keepalive-timeout", keepAliveTimeout),
                serverName,
                verifies,
                serverName != null || !values.flag("insecure-transport", insecureTransport, true));
    }

    /// Returns the value of an option, or else that of its variable, or else null.
    static @Nullable String orVariable(
            @Nullable Object given, Map<String, String> environment, String option) {
        return given != null
                ? given.toString()
                : Strings.emptyToNull(
                        environment.get(
                                "ETCDCTL_" + option.toUpperCase(Locale.ROOT).replace('-', '_')));
    }

    private record Values(CommandLine command, Map<String, String> environment) {
        @Nullable Duration time(String option, @Nullable String given) {
            String text = orVariable(given, environment, option);
            if (text == null) {
                return null;
            }
            Duration time = ClientValues.duration(text);
            if (time == null || time.isNegative() || time.compareTo(TIME_MAX) > 0) {
                throw misused(option, text, "a duration such as 500ms, 5s or 1m, up to 24h");
            }
            return time.isZero() ? null : time;
        }

        boolean flag(String option, @Nullable Boolean given, boolean usual) {
            String text = orVariable(given, environment, option);
            return text == null
                    ? usual
                    : switch (text.toLowerCase(Locale.ROOT)) {
                        case "1", "t", "true" -> true;
                        case "0", "f", "false" -> false;
                        default -> throw misused(option, text, "true or false");
                    };
        }

        ParameterException misused(String option, String value, String expected) {
            return new ParameterException(
                    command,
                    "invalid value \"%s\" for --%s: expected %s"
                            .formatted(value, option, expected));
        }
    }
}
