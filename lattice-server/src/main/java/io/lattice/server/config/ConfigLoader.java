package io.lattice.server.config;

import io.lattice.cp.document.NameDistance;
import io.lattice.gateway.security.TlsFiles;
import io.lattice.gateway.security.TlsMaterial;
import io.lattice.gateway.wire.HostPort;
import io.lattice.gateway.wire.ListenAddress;
import io.lattice.raft.files.TextFiles;
import io.lattice.server.config.ConfigException.Problem;
import io.lattice.server.config.LatticeConfig.ControlPlaneMode;
import io.lattice.server.config.Settings.Place;
import java.io.IOException;
import java.net.URI;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.tomlj.Toml;
import org.tomlj.TomlParseResult;
import org.tomlj.TomlPosition;
import org.tomlj.TomlTable;

/// Loads a [LatticeConfig] from a TOML file, environment variables and command-line overrides, in
/// increasing order of precedence. It reports all problems at once, except that an unreadable file
/// or TOML syntax errors end the loading before any key is checked. It reads the configuration file
/// and the TLS and JWT key files, writes nothing, and does not inspect the contents of the data
/// directories.
public final class ConfigLoader {
    private static final String ENVIRONMENT_PREFIX = "LATTICE_";

    /// Replaces the default of `telemetry.metrics_bind`. The container image sets it, because a
    /// published port does not reach loopback. The key's own variable would override the file.
    private static final String DEFAULT_METRICS_BIND = "LATTICE_DEFAULT_METRICS_BIND";

    /// Matches the variables that Kubernetes injects into every container for a Service whose name
    /// starts with `lattice`.
    private static final Pattern OF_A_SERVICE =
            Pattern.compile(
                    "LATTICE_\\w+_(SERVICE_HOST=.*|SERVICE_PORT(_\\w+)?=\\d+"
                            + "|PORT(_\\d+_(TCP|UDP|SCTP))?=(tcp|udp|sctp)://.*"
                            + "|PORT_\\d+_(TCP|UDP|SCTP)_(PROTO|PORT|ADDR)=.*)");

    private static final Map<String, ConfigKey<?>> KEYS =
            ConfigKeys.ALL.stream().collect(Collectors.toMap(ConfigKey::name, Function.identity()));
    private static final Set<String> SECTIONS =
            Stream.concat(
                            ConfigKeys.ALL.stream().map(ConfigKey::section),
                            Stream.of(TenantKeys.SECTION, SourceKeys.SECTION))
                    .flatMap(ConfigLoader::withParents)
                    .collect(Collectors.toCollection(TreeSet::new));
    private static final Map<String, ConfigKey<?>> BY_VARIABLE = byVariable(ConfigKeys.ALL);

    private ConfigLoader() {}

    /// Returns whether a value is valid for a key. The value is written as in an environment
    /// variable.
    public static boolean allows(String key, String value) {
        ValueType<?> type = Objects.requireNonNull(KEYS.get(key), key).type();
        return type.parser().apply(type.fromText().apply(value)) != null;
    }

    /// Returns the valid value that is nearest to a number, for a key that is written as an integer.
    public static long clamp(String key, long value) {
        ValueType<?> type = Objects.requireNonNull(KEYS.get(key), key).type();
        ValueType.Range range = Objects.requireNonNull(type.range(), key);
        return Math.clamp(value, range.min(), range.max());
    }

    /// Loads a configuration file.
    ///
    /// @param environment the environment variables. `LATTICE_<SECTION>_<KEY>` sets a key, and an
    ///     array is written as TOML or as a comma-separated list. Variables with other names, and
    ///     those that Kubernetes injects for Services, are ignored
    /// @param overrides values from the command line by dotted key, written as in the environment
    /// @throws ConfigException if the configuration is invalid; it lists all problems
    public static LatticeConfig load(
            Path file, Map<String, String> environment, Map<String, String> overrides)
            throws ConfigException {
        String toml = text(file);
        Path directory = file.toAbsolutePath().normalize().getParent();
        if (directory == null) {
            throw new IllegalStateException(
                    "internal error: a file that could be read has no directory: " + file);
        }
        return load(toml, file.toString(), directory, environment, overrides);
    }

    private static String text(Path file) throws ConfigException {
        try {
            return TextFiles.read(file, StandardCharsets.UTF_8);
        } catch (IOException e) {
            boolean mayPass = !Files.isDirectory(file) && !(e instanceof CharacterCodingException);
            throw new ConfigException(
                    List.of(new Problem(file.toString(), "file", unreadable(file, e), mayPass)));
        }
    }

    /// Checks that each key of a file exists and has a valid value. It opens no other file, and does not check that the keys fit
    /// together.
    ///
    /// @throws ConfigException if it finds problems; it lists all of them
    public static void checkValues(Path file) throws ConfigException {
        Settings settings = read(text(file), file.toString(), Path.of(""));
        settings.checkValues();
        if (!settings.problems().isEmpty()) {
            throw new ConfigException(settings.problems());
        }
    }

    /// Loads a configuration from TOML text.
    ///
    /// @param name the name of the text in error messages
    /// @param directory the base directory of relative paths in the text
    /// @throws ConfigException if the configuration is invalid; it lists all problems
    public static LatticeConfig load(
            String toml,
            String name,
            Path directory,
            Map<String, String> environment,
            Map<String, String> overrides)
            throws ConfigException {
        Settings settings = read(toml, name, directory);
        Path workingDirectory = Path.of("").toAbsolutePath();
        readEnvironment(settings, environment, workingDirectory);
        readOverrides(settings, overrides, workingDirectory);
        return new ConfigAssembler(settings).assemble();
    }

    private static Settings read(String toml, String name, Path directory) throws ConfigException {
        Settings settings = new Settings(new Place(0, name, 1, directory));
        TomlParseResult parsed = Toml.parse(toml);
        if (parsed.hasErrors()) {
            parsed.errors()
                    .forEach(error ->
                            settings.report(
                                    filePlace(name, directory, error.position()),
                                    "syntax",
                                    "not valid TOML 1.0: " + error.getMessage()));
            throw new ConfigException(settings.problems());
        }
        readTable(settings, parsed, "", name, directory);
        return settings;
    }

    /// Returns warnings about a valid configuration, one sentence each, such as settings that are
    /// ignored or risky. They are shown in the log and by `config check`.
    public static List<String> notices(LatticeConfig config) {
        return Stream.of(
                        notice(
                                config.controlPlane().mode() == ControlPlaneMode.STANDALONE
                                        && !config.controlPlane().endpoints().isEmpty(),
                                "control_plane.endpoints are ignored while control_plane.mode is"
                                        + " \"standalone\""),
                        notice(
                                // A cluster that grows one member at a time passes through even
                                // sizes.
                                config.cluster().initialState() != InitialState.EXISTING
                                        && !config.cluster().peers().isEmpty()
                                        && config.cluster().peers().size() % 2 == 0,
                                "cluster.peers has an even number of members, which tolerates no more failures than one member fewer. Use an odd number."),
                        notice(
                                config.grpc().isOpenWithoutTls(),
                                "the client port is open to the network without TLS. Unless you trust that network, turn on TLS (see docs/security.md), or listen only on a loopback address."),
                        notice(
                                config.cluster().clientUrls().stream()
                                        .anyMatch(url -> !config.grpc().speaks(url)),
                                "the member list advertises %s to clients, but the client port accepts only %s. Correct cluster.client_urls (--advertise-client-urls), unless a proxy serves those URLs."
                                        .formatted(
                                                config.cluster().clientUrls(),
                                                config.grpc().insecure() ? "plain text" : "TLS")),
                        notice(
                                opensRaftPortToClients(config),
                                "any client certificate is accepted on the Raft port too, because cluster.caller_chain_path is a client-only certificate from the same CA as the clients'. Give the nodes their own CA, or set cluster.peer_common_names."),
                        notice(
                                config.grpc().binds().stream().anyMatch(ListenAddress::isWildcard)
                                        && config.cluster().clientUrls().stream()
                                                .anyMatch(ConfigLoader::isLoopback),
                                "the member list advertises "
                                        + config.cluster().clientUrls()
                                        + " to clients, and other machines cannot reach a loopback address. Set cluster.client_urls (--advertise-client-urls) to an address of this node that they can reach."))
                .flatMap(Function.identity())
                .toList();
    }

    private static boolean opensRaftPortToClients(LatticeConfig config) {
        TlsFiles clients = config.grpc().tls();
        TlsFiles caller = config.cluster().callerTls();
        try {
            return clients != null
                    && caller != null
                    && Objects.equals(clients.ca(), caller.ca())
                    && caller.peers().commonNames().isEmpty()
                    && caller.peers().hosts().isEmpty()
                    && !TlsMaterial.load(caller).isForServers();
        } catch (IOException e) {
            // Startup fails on the same error and reports it.
            return false;
        }
    }

    private static boolean isLoopback(URI url) {
        HostPort address = HostPort.of(url);
        return address != null && address.isLoopback();
    }

    private static Stream<String> notice(boolean applies, String text) {
        return applies ? Stream.of(text) : Stream.empty();
    }

    private static void readTable(
            Settings settings, TomlTable table, String prefix, String file, Path directory) {
        for (String part : table.keySet()) {
            List<String> path = List.of(part);
            String name = prefix + part;
            Place place = filePlace(file, directory, table.inputPositionOf(path));
            Object value = table.get(path);
            ConfigKey<?> key = KEYS.get(name);
            if (value == null) {
                throw new IllegalStateException(
                        "internal error: tomlj lists a key without a value: " + name);
            } else if (key != null) {
                settings.put(key, value, place);
            } else if (!SECTIONS.contains(name)) {
                reportUnknown(settings, place, name, value instanceof TomlTable);
            } else if (name.equals(TenantKeys.SECTION) && value instanceof TomlTable tenants) {
                NamedTables.tenants(settings)
                        .read(tenants, position -> filePlace(file, directory, position));
            } else if (name.equals(SourceKeys.SECTION) && value instanceof TomlTable sources) {
                NamedTables.sources(settings)
                        .read(sources, position -> filePlace(file, directory, position));
            } else if (value instanceof TomlTable section) {
                settings.section(name, place);
                readTable(settings, section, name + ".", file, directory);
            } else {
                settings.report(place, name, notASection(name, value));
            }
        }
    }

    private static void readEnvironment(
            Settings settings, Map<String, String> environment, Path workingDirectory) {
        new TreeMap<>(environment)
                .forEach((variable, text) -> {
                    Place place = new Place(1, "environment " + variable, 0, workingDirectory);
                    String source = SourceKeys.nameIn(variable);
                    Map<String, ConfigKey<?>> keys =
                            source == null ? BY_VARIABLE : byVariable(new SourceKeys(source).all());
                    ConfigKey<?> key =
                            variable.equals(DEFAULT_METRICS_BIND)
                                            && !settings.has(ConfigKeys.TELEMETRY_METRICS_BIND)
                                    ? ConfigKeys.TELEMETRY_METRICS_BIND
                                    : keys.get(variable);
                    if (key != null) {
                        if (source != null) {
                            settings.source(source);
                        }
                        settings.put(key, key.type().fromText().apply(text), place);
                    } else if (looksLikeKey(variable)
                            && !OF_A_SERVICE.matcher(variable + "=" + text).matches()) {
                        settings.report(
                                place, variable, unknown("variable", variable, keys.keySet()));
                    }
                });
    }

    private static void readOverrides(
            Settings settings, Map<String, String> overrides, Path workingDirectory) {
        Place place = new Place(2, "command line", 0, workingDirectory);
        new TreeMap<>(overrides)
                .forEach((name, text) -> {
                    ConfigKey<?> key = KEYS.get(name);
                    if (key != null) {
                        settings.put(key, key.type().fromText().apply(text), place);
                    } else {
                        reportUnknown(settings, place, name, false);
                    }
                });
    }

    private static void reportUnknown(
            Settings settings, Place place, String name, boolean section) {
        settings.report(
                place,
                name,
                section ? unknown("section", name, SECTIONS) : unknown("key", name, KEYS.keySet()));
    }

    /// Returns the message for an unknown name. The tolerance grows with the length of the name,
    /// so that a key without its suffix, such as `_bytes`, gets a suggestion too.
    static String unknown(String kind, String name, Iterable<String> candidates) {
        String nearest = nearest(name, candidates);
        return NameDistance.between(name, nearest) <= Math.max(2, nearest.length() / 3)
                ? "unknown %s. Did you mean \"%s\"?".formatted(kind, nearest)
                : "unknown %s. Remove it, or correct its name.".formatted(kind);
    }

    static String notASection(String name, Object value) {
        return Settings.invalid(Settings.render(value), "a table, written as [" + name + "]");
    }

    private static Stream<String> withParents(String section) {
        int dot = section.lastIndexOf('.');
        return dot < 0
                ? Stream.of(section)
                : Stream.concat(withParents(section.substring(0, dot)), Stream.of(section));
    }

    private static boolean looksLikeKey(String variable) {
        return SECTIONS.stream().anyMatch(section -> variable.startsWith(variable(section) + "_"));
    }

    private static Map<String, ConfigKey<?>> byVariable(List<ConfigKey<?>> keys) {
        Map<String, ConfigKey<?>> found = new TreeMap<>();
        keys.forEach(key -> found.putIfAbsent(variable(key.name()), key));
        return found;
    }

    private static String variable(String name) {
        return ENVIRONMENT_PREFIX + name.replace('.', '_').toUpperCase(Locale.ROOT);
    }

    private static String nearest(String name, Iterable<String> candidates) {
        String best = "";
        int bestDistance = Integer.MAX_VALUE;
        for (String candidate : candidates) {
            int distance = NameDistance.between(name, candidate);
            if (distance < bestDistance
                    || (distance == bestDistance && candidate.compareTo(best) < 0)) {
                best = candidate;
                bestDistance = distance;
            }
        }
        return best;
    }

    private static Place filePlace(String file, Path directory, @Nullable TomlPosition position) {
        return new Place(0, file, position == null ? 1 : position.line(), directory);
    }

    private static String unreadable(Path file, IOException e) {
        if (Files.isDirectory(file)) {
            return "this is a directory. Name the configuration file itself, such as %s."
                    .formatted(file.resolve("lattice.toml"));
        }
        return switch (e) {
            case NoSuchFileException _ -> "the configuration file does not exist";
            case AccessDeniedException _ -> "cannot read the configuration file: permission denied";
            case CharacterCodingException _ ->
                    "the configuration file is not valid UTF-8. Save it in UTF-8.";
            default -> "cannot read the configuration file: " + e.getMessage();
        };
    }
}
