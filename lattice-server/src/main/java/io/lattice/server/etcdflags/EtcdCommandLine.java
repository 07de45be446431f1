package io.lattice.server.etcdflags;

import io.lattice.server.config.LatticeConfig;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/// What somebody asked for who runs `etcd`.
public sealed interface EtcdCommandLine {
    /// How the program is used.
    String USAGE =
            """
            Usage:
              etcd [options]          runs a member, as etcd 3.7.3 does
              etcd --config-file FILE the same with options in a YAML file, and no others
              etcd --version
              etcd --help             all options, and what they do here
            An option NAME is also taken from the variable ETCD_NAME.\
            """;

    /// To know all options.
    record Help(String text) implements EtcdCommandLine {}

    /// To know the version.
    record Version() implements EtcdCommandLine {}

    /// To run a member.
    ///
    /// @param folder what etcd calls the data directory
    /// @param members to keep once there is nothing against the start
    /// @param forceNewCluster whether to make a new cluster of this member alone first
    /// @param notices what the log should say about the options
    record Start(
            LatticeConfig config,
            Path folder,
            InitialMembers members,
            boolean forceNewCluster,
            List<String> notices)
            implements EtcdCommandLine {}

    /// Reads the command line, and what it or the environment points to.
    ///
    /// @throws OptionException if no member can be started like that; nothing has been changed
    static EtcdCommandLine read(
            List<String> arguments, Map<String, String> environment, Path workingDirectory)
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
            if (options.has("listen-client-urls") && !options.has("advertise-client-urls")) {
                throw OptionException.of(
                        "--advertise-client-urls is required when --listen-client-urls is set explicitly");
            }
        } else {
            if (!options.names().equals(Set.of("config-file"))) {
                notices.add("--config-file: other options are ignored, found " + options.names());
            }
            options = new GivenOptions();
            notices.addAll(OptionFile.read(workingDirectory.resolve(file), options));
        }
        Translation.Result translated = Translation.of(options, workingDirectory);
        notices.addAll(translated.notices());
        return new Start(
                translated.config(),
                translated.folder(),
                translated.members(),
                options.isOn("force-new-cluster"),
                notices);
    }

    private static String help() {
        return EtcdOptions.byName().values().stream()
                .filter(option -> option.kind() != ValueKind.FORGOTTEN)
                .map(option ->
                        "  --%s%s%n      %s"
                                .formatted(
                                        option.name(),
                                        option.standard().isEmpty()
                                                ? ""
                                                : " '" + shown(option) + "'",
                                        switch (option.effect()) {
                                            case SAME -> option.meaning();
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
