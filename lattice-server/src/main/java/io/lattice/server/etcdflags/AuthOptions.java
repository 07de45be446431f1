package io.lattice.server.etcdflags;

import io.lattice.server.config.ConfigLoader;
import java.util.Arrays;
import java.util.List;

/// Translates etcd's authentication options, such as
/// `--auth-token=jwt,priv-key=FILE,sign-method=RS256,ttl=10m`, into Lattice configuration keys.
final class AuthOptions {
    private static final String TOKEN = "auth-token";

    private final GivenOptions options;
    private final OptionSettings settings;
    private final List<String> notices;

    /// Creates a translator that writes to the given settings.
    ///
    /// @param notices collects warnings for the log
    AuthOptions(GivenOptions options, OptionSettings settings, List<String> notices) {
        this.options = options;
        this.settings = settings;
        this.notices = notices;
    }

    void translate() throws OptionException {
        String cost = options.text("bcrypt-cost");
        if (ConfigLoader.allows("auth.bcrypt_cost", cost)) {
            settings.set("auth.bcrypt_cost", cost, "bcrypt-cost");
        } else {
            // As in etcd. The nearest valid cost could make a login take days.
            notices.add(
                    "--bcrypt-cost: %s is outside the range 4 to 31, so the default is used"
                            .formatted(cost));
        }
        settings.set(
                "auth.certificate_users", options.isOn("client-cert-auth"), "client-cert-auth");
        // Some programs set up users without TLS and passwords, and then restart with certificates.
        settings.set("auth.lockout_check", false, "client-cert-auth");
        List<String> parts =
                Arrays.stream(options.text(TOKEN).split(",")).map(String::strip).toList();
        settings.set("auth.token", parts.getFirst(), TOKEN);
        if (parts.getFirst().equals("simple")) {
            settings.setIfPositive("auth.token_ttl_seconds", "auth-token-ttl");
        }
        for (String part : parts.subList(1, parts.size())) {
            int equals = part.indexOf('=');
            String value = part.substring(equals + 1);
            switch (equals < 0 ? "" : part.substring(0, equals)) {
                case "priv-key" -> settings.set("auth.jwt_private_key_path", value, TOKEN);
                case "pub-key" -> settings.set("auth.jwt_public_key_path", value, TOKEN);
                case "sign-method" -> settings.set("auth.jwt_sign_method", value, TOKEN);
                case "ttl" -> ttl(value);
                case "" ->
                        throw OptionException.of(
                                "invalid option \"%s\" in --auth-token: expected NAME=VALUE"
                                        .formatted(part));
                default ->
                        // As in etcd.
                        notices.add(
                                "--auth-token: the unknown option %s is ignored. The options are priv-key=, pub-key=, sign-method= and ttl=."
                                        .formatted(part));
            }
        }
    }

    private void ttl(String ttl) throws OptionException {
        String nanos = ValueKind.DURATION.kept(ttl);
        if (nanos == null) {
            throw OptionException.of(
                    "invalid value \"%s\" for ttl in --auth-token: expected a duration such as 10m"
                            .formatted(ttl));
        }
        // As in etcd, zero stands for the default.
        if (!nanos.equals("0")) {
            long given = Long.parseLong(nanos) / 1_000_000_000;
            long seconds = ConfigLoader.clamp("auth.token_ttl_seconds", given);
            if (seconds != given) {
                notices.add(
                        "--auth-token: ttl=%s is outside the supported range, so %ds is used"
                                .formatted(ttl, seconds));
            }
            settings.set("auth.token_ttl_seconds", seconds, TOKEN);
        }
    }
}
