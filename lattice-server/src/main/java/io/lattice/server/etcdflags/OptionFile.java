package io.lattice.server.etcdflags;

import io.lattice.raft.files.TextFiles;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.yaml.snakeyaml.LoaderOptions;
import org.yaml.snakeyaml.Yaml;
import org.yaml.snakeyaml.constructor.SafeConstructor;
import org.yaml.snakeyaml.error.YAMLException;

/// Reads etcd's YAML configuration file (`--config-file`). Its keys are option names, except that
/// the TLS options are nested in the sections `client-transport-security` and
/// `peer-transport-security`.
final class OptionFile {
    /// The keys of the TLS sections whose option name is not the section's prefix plus the key.
    private static final Map<String, String> OF_CLIENTS =
            Map.of("allowed-hostname", "client-cert-allowed-hostname");

    private static final Map<String, String> OF_PEERS =
            Map.of(
                    "allowed-cn", "peer-cert-allowed-cn",
                    "allowed-hostname", "peer-cert-allowed-hostname");

    private final Path path;
    private final GivenOptions options;
    private final List<String> notices = new ArrayList<>();

    private OptionFile(Path path, GivenOptions options) {
        this.path = path;
        this.options = options;
    }

    /// Reads a file into the given options.
    ///
    /// @return warnings about the file, for the log
    static List<String> read(Path path, GivenOptions options) throws OptionException {
        OptionFile file = new OptionFile(path, options);
        file.take(file.parse());
        return file.notices;
    }

    private Map<?, ?> parse() throws OptionException {
        String text;
        try {
            text = TextFiles.read(path, StandardCharsets.UTF_8);
        } catch (IOException e) {
            throw OptionException.of(
                    "--config-file: found %s, which can't be read (%s); allowed a YAML file in UTF-8"
                            .formatted(path, e));
        }
        Object parsed;
        try {
            parsed = new Yaml(new SafeConstructor(new LoaderOptions())).load(text);
        } catch (YAMLException e) {
            throw OptionException.of(
                    "%s: found what is no YAML: %s".formatted(path, e.getMessage()));
        }
        if (parsed == null) {
            return Map.of();
        }
        return section("the file", parsed);
    }

    private Map<?, ?> section(String what, Object value) throws OptionException {
        if (value instanceof Map<?, ?> map) {
            return map;
        }
        throw OptionException.of(
                "%s: found %s for %s; allowed lines NAME: VALUE".formatted(path, value, what));
    }

    private void take(Map<?, ?> file) throws OptionException {
        for (Map.Entry<?, ?> entry : file.entrySet()) {
            String name = String.valueOf(entry.getKey());
            Object value = entry.getValue();
            if (value == null) {
                continue;
            }
            switch (name) {
                case "client-transport-security" ->
                        takeSection(section(name, value), "", OF_CLIENTS);
                case "peer-transport-security" ->
                        takeSection(section(name, value), "peer-", OF_PEERS);
                case "discovery-config" -> {
                    if (!section(name, value).isEmpty()) {
                        throw OptionException.of(
                                "%s: found discovery-config; allowed initial-cluster, which names the members"
                                        .formatted(path));
                    }
                }
                default -> take(name, name, value);
            }
        }
    }

    private void takeSection(Map<?, ?> section, String prefix, Map<String, String> names)
            throws OptionException {
        for (Map.Entry<?, ?> entry : section.entrySet()) {
            String name = String.valueOf(entry.getKey());
            if (name.equals("allowed-cn") && !names.containsKey(name)) {
                throw OptionException.of(
                        "%s: found allowed-cn for clients; allowed allowed-hostname"
                                .formatted(path));
            }
            take(name, names.getOrDefault(name, prefix + name), entry.getValue());
        }
    }

    private void take(String written, String name, @Nullable Object value) throws OptionException {
        EtcdOption option = EtcdOptions.byName().get(name);
        if (value == null) {
            return;
        }
        if (option == null) {
            // etcd ignores unknown keys too. Its own sample file contains obsolete ones.
            notices.add("%s: %s is no option of etcd's: ignored".formatted(path, written));
            return;
        }
        String text =
                value instanceof List<?> list
                        ? list.stream().map(String::valueOf).collect(Collectors.joining(","))
                        : value.toString();
        boolean nanos = option.kind() == ValueKind.DURATION && value instanceof Number;
        options.give(option, nanos ? text + "ns" : text, written + " in " + path);
    }
}
