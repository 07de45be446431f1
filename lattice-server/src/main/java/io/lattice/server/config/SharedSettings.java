package io.lattice.server.config;

import com.google.common.hash.Hashing;
import io.lattice.gateway.security.TokenKeys;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Describes the settings that must be the same on all nodes, so that `lattice status` can compare them. They
/// are those that change what a client gets with the node that it calls, or with the node that leads. Addresses,
/// paths and the limits of a machine's resources may differ.
///
/// Nodes of different versions are compared too, so the text of a value must not change.
final class SharedSettings {
    private static final String UNSET = "not set";

    private static final List<ConfigKey<?>> KEYS =
            List.of(
                    ConfigKeys.CONTROL_PLANE_MODE,
                    ConfigKeys.CONTROL_PLANE_CACHE_TTL,
                    ConfigKeys.CONTROL_PLANE_CACHE_GRACE,
                    ConfigKeys.CLUSTER_PEER_CERTIFICATES,
                    ConfigKeys.CLUSTER_CALLER_ADDRESSES,
                    ConfigKeys.GRPC_INSECURE,
                    ConfigKeys.GRPC_CLIENT_CERTIFICATES,
                    ConfigKeys.GRPC_CLIENT_HOSTS,
                    ConfigKeys.AUTH_TOKEN,
                    ConfigKeys.AUTH_TOKEN_TTL,
                    ConfigKeys.AUTH_BCRYPT_COST,
                    ConfigKeys.AUTH_CERTIFICATE_USERS,
                    ConfigKeys.AUTH_JWT_SIGN_METHOD,
                    ConfigKeys.RAFT_ELECTION_TIMEOUT_MIN,
                    ConfigKeys.RAFT_ELECTION_TIMEOUT_MAX,
                    ConfigKeys.RAFT_CORRUPTION_CHECK_INTERVAL,
                    ConfigKeys.RAFT_COMPARE_HEALTH,
                    ConfigKeys.LIMITS_REQUEST_BYTES,
                    ConfigKeys.LIMITS_TXN_OPS,
                    ConfigKeys.LIMITS_TXN_WORK,
                    ConfigKeys.LIMITS_BACKEND_QUOTA,
                    ConfigKeys.ADMIN_IDENTITIES,
                    ConfigKeys.ADMIN_STRICT_RECONFIG_CHECK,
                    PlacementKeys.AUTOMATIC,
                    BackupKeys.INTERVAL,
                    BackupKeys.RETENTION,
                    BackupKeys.HOLD_MAX);

    private SharedSettings() {}

    /// Returns the values by key, for settings that have no problem.
    ///
    /// @param jwt the keys of signed tokens; null for simple tokens
    static Map<String, String> of(Settings settings, @Nullable TokenKeys jwt) {
        Map<String, String> values = new TreeMap<>();
        Stream.concat(
                        KEYS.stream(),
                        ConfigKeys.ALL.stream().filter(key -> key.section().equals("tenants")))
                .forEach(key -> values.put(key.name(), text(settings.get(key))));
        for (ConfigKey<?> file : List.of(ConfigKeys.GRPC_CLIENT_CRL, ConfigKeys.CLUSTER_CRL)) {
            values.put(file.name(), settings.has(file) ? "set" : UNSET);
        }
        boolean encrypts =
                settings.has(BackupKeys.KEYRING) || settings.has(BackupKeys.KEYRING_COMMAND);
        values.put("[encryption]", encrypts ? "set" : UNSET);
        values.put("[" + TenantKeys.SECTION + ".*]", tenantTables(settings));
        values.put(SourceKeys.SECTION + ".*.relay_writes", text(SourceKeys.relayed(settings)));
        if (jwt != null) {
            values.put("the JWT key", checksum(jwt.fingerprint()));
        }
        return values;
    }

    private static String tenantTables(Settings settings) {
        StringBuilder tables = new StringBuilder();
        for (String tenant : settings.tenants().stream().sorted().toList()) {
            tables.append(tenant).append('\n');
            TenantKeys.ALL.stream()
                    .<ConfigKey<?>>map(key -> TenantKeys.of(tenant, key))
                    .filter(settings::has)
                    .map(key -> key.name() + "=" + text(settings.get(key)) + "\n")
                    .sorted()
                    .forEach(tables::append);
        }
        return tables.isEmpty()
                ? UNSET
                : checksum(tables.toString().getBytes(StandardCharsets.UTF_8));
    }

    /// It is short, so that it gives away next to nothing of a secret.
    private static String checksum(byte[] content) {
        return "checksum " + Hashing.sha256().hashBytes(content).toString().substring(0, 4);
    }

    static String text(@Nullable Object value) {
        return switch (value) {
            case null -> UNSET;
            case Enum<?> choice -> choice.name().toLowerCase(Locale.ROOT);
            case Duration time -> time.isZero() ? "0" : exact(time);
            case Retention retention when retention.time() != null -> text(retention.time());
            case List<?> list when list.isEmpty() -> UNSET;
            case List<?> list ->
                    list.stream()
                            .map(SharedSettings::text)
                            .distinct()
                            .sorted()
                            .collect(Collectors.joining(", ", "[", "]"));
            default -> value.toString();
        };
    }

    /// Returns a text such as `1h30m` or `0.5s`.
    private static String exact(Duration time) {
        return time.toString().substring("PT".length()).toLowerCase(Locale.ROOT);
    }
}
