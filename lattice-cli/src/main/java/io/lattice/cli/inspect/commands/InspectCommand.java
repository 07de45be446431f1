package io.lattice.cli.inspect.commands;

import com.google.protobuf.ByteString;
import io.lattice.cli.client.ClusterAddress;
import io.lattice.cli.terminal.ClusterCommand;
import io.lattice.server.time.Durations;
import io.lattice.server.time.LocalZone;
import io.lattice.server.time.Moments;
import java.time.ZonedDateTime;
import java.util.HexFormat;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/// A command that calls the `Inspect` service for one tenant.
abstract class InspectCommand extends ClusterCommand {
    private final Map<String, String> environment;

    @Option(
            names = "--tenant",
            paramLabel = "NAME",
            description = "The tenant (default: the client's own).")
    private @Nullable String tenant;

    InspectCommand(Map<String, String> environment) {
        super(environment);
        this.environment = environment;
    }

    final ClusterAddress address() {
        return address(tenant);
    }

    final void requireWithin(String option, long value, long min, long max) {
        if (value < min || value > max) {
            throw misused(
                    "invalid value \"%d\" for %s: expected a number from %d to %d"
                            .formatted(value, option, min, max));
        }
    }

    /// Returns the bytes of a key or prefix on the command line.
    ///
    /// @param hex whether it is given in hexadecimal
    final ByteString bytes(String text, boolean hex) {
        if (hex && (text.length() % 2 != 0 || !text.chars().allMatch(HexFormat::isHexDigit))) {
            throw misused(
                    "invalid key or prefix \"%s\": with --hex, expected pairs of hexadecimal digits"
                            .formatted(text));
        }
        return hex ? ByteString.fromHex(text) : ByteString.copyFromUtf8(text);
    }

    /// Returns the second that an option names.
    final long second(String option, String text) {
        try {
            return Moments.parse(text, ZonedDateTime.now(LocalZone.of(environment)));
        } catch (IllegalArgumentException e) {
            throw misused(option + ": " + e.getMessage());
        }
    }

    /// Returns the second that an option names as a time, or as a duration before now.
    final long secondSince(String option, String text) {
        return Durations.parse(text) == null
                ? second(option + " takes a duration such as 24h, or a time", text)
                : second(option, text + " ago");
    }

    final Map<String, String> environment() {
        return environment;
    }
}
