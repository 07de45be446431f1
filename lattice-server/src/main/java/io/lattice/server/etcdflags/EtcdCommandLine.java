package io.lattice.server.etcdflags;

import io.lattice.server.config.LatticeConfig;
import io.lattice.statemachine.backup.EtcdDirectory;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// The parsed command line of Lattice's `etcd`-compatible program: a request to print help, print
/// the version, or start a member.
public sealed interface EtcdCommandLine {
    /// The usage text of the program.
    String USAGE =
            """
            Usage:
              etcd [options]          runs a member, as etcd 3.7.3 does
              etcd --config-file FILE runs a member with only the options in a YAML file
              etcd --version
              etcd --help             lists all options, and what they do in Lattice
            Each option can also be set by an environment variable, such as ETCD_DATA_DIR for --data-dir.\
            """;

    /// A request to print the help text, which lists all options.
    record Help(String text) implements EtcdCommandLine {}

    /// A request to print the version.
    record Version() implements EtcdCommandLine {}

    /// A request to start a member.
    ///
    /// @param folder etcd's data directory (`--data-dir`)
    /// @param etcd the files of a real etcd in that directory, which are to be taken over
    /// @param members the initial members, to be saved once the start has succeeded
    /// @param forceNewCluster whether to first force a new cluster with only this member
    /// @param notices warnings about the options, for the log
    record Start(
            LatticeConfig config,
            Path folder,
            Optional<EtcdDirectory> etcd,
            InitialMembers members,
            boolean forceNewCluster,
            List<String> notices)
            implements EtcdCommandLine {}

    /// Parses the command line together with the environment or the configuration file that it
    /// names.
    ///
    /// @throws OptionException if no member can be started with these options; nothing has been
    ///     changed
    static EtcdCommandLine read(
            List<String> arguments, Map<String, String> environment, Path workingDirectory)
            throws OptionException {
        return read(arguments, environment, workingDirectory, null);
    }

    /// Parses the command line for a start or for a trial. A trial accepts a running etcd, and writes
    /// nothing into its data directory.
    ///
    /// @param trial the directory for the files of a trial, or null for a start
    static EtcdCommandLine read(
            List<String> arguments,
            Map<String, String> environment,
            Path workingDirectory,
            @Nullable Path trial)
            throws OptionException {
        GivenOptions options = new GivenOptions();
        if (OptionSources.readArguments(arguments, options)) {
            return new Help(help());
        }
        if (options.isOn("version")) {
            return new Version();
        }
        List<String> notices = new ArrayList<>();
        String file =
                options.has("config-file")
                        ? options.text("config-file")
                        : environment.getOrDefault(OptionSources.variable("config-file"), "");
        if (file.isEmpty()) {
            notices.addAll(OptionSources.readEnvironment(environment, options));
            if (options.has("listen-client-urls")
                    && !options.names().contains("advertise-client-urls")) {
                throw OptionException.of(
                        "--advertise-client-urls is required when --listen-client-urls is set explicitly");
            }
        } else {
            if (!options.names().equals(Set.of("config-file"))) {
                notices.add(
                        "--config-file is set, so all other options on the command line are ignored. The command line has: "
                                + options.names());
            }
            options = new GivenOptions();
            notices.addAll(OptionFile.read(workingDirectory.resolve(file), options));
        }
        options.adoptRenamed();
        return Translation.of(options, environment, workingDirectory, trial, notices);
    }

    private static String help() {
        return EtcdOptions.current().stream()
                .map(option ->
                        "  --%s%s%n      %s"
                                .formatted(
                                        option.name(),
                                        option.standard().isEmpty()
                                                ? ""
                                                : " '" + shown(option) + "'",
                                        switch (option.effect()) {
                                            case SAME, RENAMED -> option.meaning();
                                            case NONE -> "No effect: " + option.meaning() + ".";
                                            case REFUSED ->
                                                    "Not supported: " + option.meaning() + ".";
                                        }))
                .collect(
                        Collectors.joining(
                                System.lineSeparator(),
                                USAGE + System.lineSeparator().repeat(2) + "Options:\n",
                                ""));
    }

    private static String shown(EtcdOption option) {
        if (option.kind() != ValueKind.DURATION) {
            return option.standard();
        }
        long millis = Long.parseLong(option.standard()) / 1_000_000;
        return millis % 1_000 == 0 ? millis / 1_000 + "s" : millis + "ms";
    }
}
