package io.lattice.server.etcdflags;

import io.lattice.cp.document.NameDistance;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;

/// Reads etcd options from the command line, with the syntax of Go's `flag` package, and from
/// `ETCD_*` environment variables.
final class OptionSources {
    private static final String PREFIX = "ETCD_";

    private OptionSources() {}

    /// Reads a command line into the given options.
    ///
    /// @return whether help was requested, which overrides all other options
    static boolean readArguments(List<String> arguments, GivenOptions options)
            throws OptionException {
        List<String> left = new ArrayList<>(arguments);
        while (!left.isEmpty()) {
            String argument = left.removeFirst();
            if (!argument.startsWith("-") || argument.equals("-")) {
                throw unexpected(argument);
            }
            if (argument.equals("--")) {
                readArgumentsOnly(left);
                return false;
            }
            String text = argument.substring(argument.startsWith("--") ? 2 : 1);
            int equals = text.indexOf('=');
            String name = equals < 0 ? text : text.substring(0, equals);
            if (name.isEmpty() || name.startsWith("-")) {
                throw OptionException.ofUsage("bad flag syntax: " + argument);
            }
            EtcdOption option = EtcdOptions.byName().get(name);
            if (option == null && (name.equals("h") || name.equals("help"))) {
                return true;
            }
            if (option == null) {
                throw OptionException.ofUsage(
                        "flag provided but not defined: -"
                                + name
                                + EtcdOptions.suggestion("--", name));
            }
            String value;
            if (equals >= 0) {
                value = text.substring(equals + 1);
            } else if (option.kind().standsAlone()) {
                value = "true";
            } else if (left.isEmpty()) {
                throw OptionException.ofUsage("flag needs an argument: -" + name);
            } else {
                value = left.removeFirst();
            }
            options.give(option, value, "flag -" + name);
        }
        return false;
    }

    private static void readArgumentsOnly(List<String> arguments) throws OptionException {
        if (!arguments.isEmpty()) {
            throw unexpected(arguments.getFirst());
        }
    }

    private static OptionException unexpected(String argument) {
        return OptionException.of(
                "unexpected argument \"%s\": only options are accepted, such as --name=VALUE"
                        .formatted(argument));
    }

    /// Suggests a variable for a mistyped one. The common prefix does not count as similarity, or
    /// Kubernetes' `ETCD_PORT` would be taken for `ETCD_CORS`.
    private static String suggestion(String variable) {
        String name =
                variable.substring(PREFIX.length()).replace('_', '-').toLowerCase(Locale.ROOT);
        return EtcdOptions.suggestion("", name).isEmpty()
                ? ""
                : NameDistance.suggestion(
                        variable,
                        EtcdOptions.current().stream()
                                .map(known -> variable(known.name()))
                                .toList());
    }

    /// Reads variables such as `ETCD_NAME` for the options that are not on the command line.
    ///
    /// @return warnings about the variables, for the log
    /// @throws OptionException if an option is set both on the command line and in the environment
    static List<String> readEnvironment(Map<String, String> environment, GivenOptions options)
            throws OptionException {
        Map<String, String> left = new TreeMap<>(environment);
        left.keySet().removeIf(variable -> !variable.startsWith(PREFIX));
        List<String> notices = new ArrayList<>();
        // Container images use this variable to state which version they contain.
        String version = left.remove(variable("version"));
        if (version != null && !version.isEmpty()) {
            notices.add(
                    "the environment variable %s=%s is ignored, because it does not set an option"
                            .formatted(variable("version"), version));
        }
        for (EtcdOption option : EtcdOptions.byName().values()) {
            String variable = variable(option.name());
            String value = left.remove(variable);
            if (value == null) {
                continue;
            }
            if (options.names().contains(option.name())) {
                throw OptionException.of(
                        "the environment variable %s and the option --%s cannot be used together. Unset the variable, or remove the option."
                                .formatted(variable, option.name()));
            }
            if (!value.isEmpty()) {
                options.give(option, value, variable);
            }
        }
        left.keySet()
                .forEach(variable ->
                        notices.add(
                                "unrecognized environment variable "
                                        + variable
                                        + ": ignored"
                                        + suggestion(variable)));
        return notices;
    }

    /// Returns the name of the environment variable that sets an option.
    static String variable(String name) {
        return PREFIX + name.replace('-', '_').toUpperCase(Locale.ROOT);
    }
}
