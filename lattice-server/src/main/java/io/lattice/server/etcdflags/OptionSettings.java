package io.lattice.server.etcdflags;

import io.lattice.server.config.ConfigException;
import io.lattice.server.config.ConfigLoader;
import io.lattice.server.config.LatticeConfig;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.tomlj.Toml;

/// Collects the Lattice configuration keys derived from etcd options. It remembers which option
/// each key came from, so that error messages can name the option instead of the key.
final class OptionSettings {
    private final GivenOptions options;
    private final Map<String, String> settings = new LinkedHashMap<>();

    /// Which option a key comes from, for messages.
    private final Map<String, String> origins = new LinkedHashMap<>();

    OptionSettings(GivenOptions options) {
        this.options = options;
    }

    void set(String key, Object value, String option) {
        settings.put(key, value.toString());
        origins.put(key, "--" + option);
    }

    void setAll(String key, Stream<?> values, String option) {
        set(
                key,
                values.map(value -> '"' + Toml.tomlEscape(value.toString()).toString() + '"')
                        .collect(Collectors.joining(", ", "[", "]")),
                option);
    }

    void setIfGiven(String key, String option) {
        if (options.has(option)) {
            set(key, options.text(option), option);
        }
    }

    void setListIfGiven(String key, String option) {
        if (options.has(option)) {
            setAll(key, options.list(option).stream(), option);
        }
    }

    void setMillis(String key, String option) {
        set(key, options.duration(option).toMillis(), option);
    }

    /// Builds the configuration, with Lattice's defaults for all other keys.
    ///
    /// @throws OptionException if the configuration is invalid; the message names options, not keys
    LatticeConfig load(Path workingDirectory) throws OptionException {
        try {
            return ConfigLoader.load("", "etcd", workingDirectory, Map.of(), settings);
        } catch (ConfigException e) {
            throw OptionException.of(
                    e.problems().stream()
                            .map(problem ->
                                    inOptions(
                                            "%s: found %s; allowed %s"
                                                    .formatted(
                                                            problem.key(),
                                                            problem.found(),
                                                            problem.allowed())))
                            .collect(Collectors.joining("\n")));
        }
    }

    /// Replaces the configuration keys in a message with etcd's option names.
    private String inOptions(String message) {
        String text = message;
        // Longest first, because some keys are prefixes of others.
        for (String key :
                origins.keySet().stream()
                        .sorted(Comparator.comparingInt(String::length).reversed())
                        .toList()) {
            text = text.replace(key, origins.get(key));
        }
        return text;
    }
}
