package io.lattice.server.etcdflags;

import io.lattice.server.config.ConfigException;
import io.lattice.server.config.ConfigLoader;
import io.lattice.server.config.LatticeConfig;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.tomlj.Toml;

/// Collects the Lattice configuration keys derived from etcd options. It remembers which option
/// each key came from, so that error messages can name the option instead of the key.
final class OptionSettings {

    private final GivenOptions options;
    private final List<String> notices;
    private final Map<String, String> settings = new LinkedHashMap<>();

    /// Which option a key comes from, for messages.
    private final Map<String, String> origins = new LinkedHashMap<>();

    /// Creates empty settings.
    ///
    /// @param notices collects warnings for the log
    OptionSettings(GivenOptions options, List<String> notices) {
        this.notices = notices;
        this.options = options;
        // Messages about other keys may name these, even if they are not set.
        origins.put("cluster.peers", "--initial-cluster");
        origins.put("auth.jwt_private_key_path", "--auth-token priv-key");
        origins.put("auth.jwt_sign_method", "--auth-token sign-method");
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

    /// Sets a key to an option's number, or to the milliseconds of its duration. A value beyond the
    /// key's range is replaced by the nearest valid one, with a warning.
    void setClamped(String key, String option) {
        boolean time = options.kind(option) == ValueKind.DURATION;
        long given =
                time ? Math.ceilDiv(options.number(option), 1_000_000) : options.number(option);
        long value = ConfigLoader.clamp(key, given);
        if (value != given) {
            String unit = time ? "ms" : "";
            notices.add(
                    "--%s: %d%s is outside the supported range, so %d%s is used"
                            .formatted(option, given, unit, value, unit));
        }
        set(key, value, option);
    }

    /// Calls [#setClamped] unless the option has its default, or is zero or less. In both cases
    /// Lattice's default applies.
    void setIfPositive(String key, String option) {
        if (options.isUnusual(option) && options.number(option) > 0) {
            setClamped(key, option);
        }
    }

    /// Builds the configuration, with Lattice's defaults for all other keys. etcd has no options
    /// for continuous backups or administrators, so those keys come from Lattice's own variables.
    ///
    /// @throws OptionException if the configuration is invalid; the message names options, not keys
    LatticeConfig load(Path workingDirectory, Map<String, String> environment)
            throws OptionException {
        Map<String, String> obeyed = new HashMap<>(environment);
        obeyed.keySet()
                .removeIf(name ->
                        !name.startsWith("LATTICE_BACKUP_")
                                && !name.startsWith("LATTICE_ENCRYPTION_")
                                && !name.startsWith("LATTICE_SOURCES_")
                                && !name.startsWith("LATTICE_UPGRADE_")
                                && !name.equals("LATTICE_ADMIN_IDENTITIES")
                                && !name.equals("LATTICE_CLUSTER_ALLOW_REPEATED_FORCE")
                                && !name.equals("LATTICE_RAFT_AVOID_LEADERSHIP")
                                && !name.equals("LATTICE_RAFT_COMPARE_HEALTH")
                                && !name.equals("LATTICE_RAFT_SELF_REPAIR")
                                && !name.equals("LATTICE_LISTENERS_GRPC_CLIENT_CERTIFICATES")
                                && !name.equals("LATTICE_TENANTS_DEFAULT_TENANT_OPEN"));
        try {
            return ConfigLoader.load("", "etcd", workingDirectory, obeyed, settings);
        } catch (ConfigException e) {
            throw OptionException.of(
                    e.problems().stream()
                            .map(problem -> inOptions(problem.key() + ": " + problem.message()))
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
