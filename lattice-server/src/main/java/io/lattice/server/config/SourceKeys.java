package io.lattice.server.config;

import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// Defines the keys of one section `sources.NAME`, and reads their values.
final class SourceKeys {

    static final String SECTION = "sources";

    /// A name has no `_` and no capitals, so that it can be taken from the name of a variable.
    static final ValueType<String> NAME =
            ValueType.text(
                    Pattern.compile("[a-z0-9][a-z0-9-]{0,62}"),
                    "1 to 63 lower-case letters, digits or '-'");

    private static final Pattern VARIABLE = Pattern.compile("LATTICE_SOURCES_([A-Z0-9]{1,63})_.+");

    private final String name;
    private final ConfigKey<List<URI>> endpoints;
    private final ConfigKey<List<URI>> metricsUrls;
    private final ConfigKey<Path> ca;
    private final ConfigKey<Path> certificate;
    private final ConfigKey<Path> key;
    private final ConfigKey<String> user;
    private final ConfigKey<Path> password;
    private final ConfigKey<Duration> compareInterval;
    private final ConfigKey<Boolean> relayWrites;

    SourceKeys(String name) {
        String prefix = SECTION + "." + name + ".";
        this.name = name;
        this.endpoints =
                ConfigKey.required(prefix + "endpoints", ValueType.someOf(ValueType.endpoint()));
        this.metricsUrls =
                ConfigKey.optional(prefix + "metrics_urls", ValueType.someOf(ValueType.endpoint()));
        this.ca = ConfigKey.optional(prefix + "tls_ca_path", ValueType.path());
        this.certificate = ConfigKey.optional(prefix + "tls_chain_path", ValueType.path());
        this.key = ConfigKey.optional(prefix + "tls_key_path", ValueType.path());
        this.user = ConfigKey.withDefault(prefix + "user", ConfigKeys.ANY_NAME, "root");
        this.password = ConfigKey.optional(prefix + "password_path", ValueType.path());
        this.compareInterval =
                ConfigKey.optional(
                        prefix + "compare_interval", BackupKeys.duration(Duration.ofDays(1)));
        this.relayWrites = ConfigKey.withDefault(prefix + "relay_writes", ValueType.bool(), false);
    }

    /// Returns the name of the source that an environment variable is about, or null.
    static @Nullable String nameIn(String variable) {
        Matcher matcher = VARIABLE.matcher(variable);
        return matcher.matches() ? matcher.group(1).toLowerCase(Locale.ROOT) : null;
    }

    List<ConfigKey<?>> all() {
        return List.of(
                endpoints,
                metricsUrls,
                ca,
                certificate,
                key,
                user,
                password,
                compareInterval,
                relayWrites);
    }

    /// Returns all configured sources by name, and reports the keys that contradict each other.
    static Map<String, SourceConfig> readAll(Settings settings) {
        return settings.sources().stream()
                .map(name -> new SourceKeys(name).read(settings))
                .collect(Collectors.toMap(SourceConfig::name, source -> source));
    }

    /// Returns the sorted names of the sources to which writes are relayed.
    static List<String> relayed(Settings settings) {
        return settings.sources().stream()
                .filter(name -> settings.getOrDefault(new SourceKeys(name).relayWrites))
                .sorted()
                .toList();
    }

    private SourceConfig read(Settings settings) {
        List<URI> urls = Objects.requireNonNullElse(settings.get(endpoints), List.of());
        for (URI url : urls) {
            if (url.getPort() < 0) {
                settings.report(
                        endpoints,
                        "%s has no port. Add etcd's client port, usually 2379.".formatted(url));
            } else if (!"https".equals(url.getScheme())
                    && (settings.has(ca) || settings.has(certificate))) {
                settings.report(
                        endpoints,
                        "%s does not use https, although TLS files are set for this source. Use https URLs, or remove the TLS files from the section."
                                .formatted(url));
            }
        }
        requireWith(settings, key, certificate);
        requireWith(settings, certificate, key);
        requireWith(settings, password, user);
        return new SourceConfig(
                name,
                urls,
                Objects.requireNonNullElse(settings.get(metricsUrls), urls),
                settings.getPath(ca),
                settings.getPath(certificate),
                settings.getPath(key),
                settings.getOrDefault(user),
                settings.getPath(password),
                settings.get(compareInterval),
                settings.getOrDefault(relayWrites));
    }

    private static void requireWith(Settings settings, ConfigKey<Path> needed, ConfigKey<?> given) {
        if (settings.has(given) && !settings.has(needed)) {
            settings.report(
                    needed,
                    "this key is missing. It is required because %s is set."
                            .formatted(given.name()));
        }
    }
}
