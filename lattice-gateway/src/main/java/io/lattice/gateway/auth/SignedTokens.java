package io.lattice.gateway.auth;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParseException;
import com.google.gson.JsonParser;
import com.google.gson.JsonPrimitive;
import io.lattice.gateway.admission.Tenant;
import io.lattice.gateway.security.TokenKeys;
import io.lattice.statemachine.auth.Requester;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// Issues and verifies JSON Web Tokens with etcd's claims. A token contains its user's name, and is
/// valid until it expires or until users or roles change. The `tenant` claim names the only tenant
/// for which a token is valid. A token without that claim is for the default tenant. The `since` claim
/// limits a token to one stay of its tenant in a group, so that it is void for a later tenant of that name.
final class SignedTokens implements Tokens {
    private static final String USER = "username";
    private static final String REVISION = "revision";
    private static final String TENANT = "tenant";
    private static final String SINCE = "since";
    private static final String EXPIRES = "exp";
    private static final String NOT_BEFORE = "nbf";

    /// Maximum number of verified tokens in the cache. Tokens longer than `KNOWN_CHARS_MAX` are not
    /// cached and are verified each time.
    private static final int KNOWN_MAX = 10_000;

    private static final int KNOWN_CHARS_MAX = 2_048;

    private final TokenKeys keys;
    private final Duration ttl;
    private final String defaultTenant;
    private final InstantSource clock;

    /// The LRU cache of verified tokens. Guarded by its own monitor.
    private final Map<String, Claims> known =
            new LinkedHashMap<>(16, 0.75f, true) {
                private static final long serialVersionUID = 1L;

                @Override
                protected boolean removeEldestEntry(Map.Entry<String, Claims> eldest) {
                    return size() > KNOWN_MAX;
                }
            };

    /// The claims of a token whose signature has been verified.
    ///
    /// @param begins the start of validity, in seconds since 1970 like `ends`
    private record Claims(
            String user,
            long revision,
            String tenant,
            @Nullable Long since,
            double begins,
            double ends) {}

    /// Creates the token provider.
    ///
    /// @param defaultTenant the tenant whose tokens have no `tenant` claim, like etcd's
    SignedTokens(TokenKeys keys, Duration ttl, String defaultTenant, InstantSource clock) {
        this.keys = keys;
        this.ttl = ttl;
        this.defaultTenant = defaultTenant;
        this.clock = clock;
    }

    /// Issues a token, or returns null if only a public key is configured.
    @Nullable String give(Tenant tenant, String user, long authRevision) {
        if (!keys.canSign()) {
            return null;
        }
        JsonObject header = new JsonObject();
        header.addProperty("alg", keys.method().text());
        header.addProperty("typ", "JWT");
        JsonObject claims = new JsonObject();
        claims.addProperty(EXPIRES, clock.instant().plus(ttl).getEpochSecond());
        claims.addProperty(REVISION, authRevision);
        if (!tenant.name().equals(defaultTenant)) {
            claims.addProperty(TENANT, tenant.name());
            claims.addProperty(SINCE, tenant.route().since());
        }
        claims.addProperty(USER, user);
        String text = encode(utf8(header.toString())) + "." + encode(utf8(claims.toString()));
        return text + "." + encode(keys.sign(utf8(text)));
    }

    private static byte[] utf8(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }

    private static String encode(byte[] bytes) {
        return Base64.getUrlEncoder().withoutPadding().encodeToString(bytes);
    }

    @Override
    public @Nullable Requester find(Tenant tenant, String token, long authRevision) {
        Claims claims;
        synchronized (known) {
            claims = known.get(token);
        }
        if (claims == null) {
            claims = read(token);
            if (claims == null) {
                return null;
            }
            if (token.length() <= KNOWN_CHARS_MAX) {
                synchronized (known) {
                    known.put(token, claims);
                }
            }
        }
        long now = clock.instant().getEpochSecond();
        return claims.tenant.equals(tenant.name())
                        && (claims.since == null || claims.since == tenant.route().since())
                        && now >= claims.begins
                        && now < claims.ends
                ? new Requester(claims.user, claims.revision)
                : null;
    }

    /// Verifies and parses a token. Returns null if it is malformed or its signature is invalid.
    private @Nullable Claims read(String token) {
        String[] parts = token.split("\\.", -1);
        if (parts.length != 3) {
            return null;
        }
        try {
            JsonObject header = parse(parts[0]);
            // Never trust the algorithm that the token names: it must be the configured one.
            if (!new JsonPrimitive(keys.method().text()).equals(header.get("alg"))
                    || !keys.verify(
                            utf8(parts[0] + "." + parts[1]),
                            Base64.getUrlDecoder().decode(parts[2]))) {
                return null;
            }
            JsonObject claims = parse(parts[1]);
            JsonPrimitive user = claims.getAsJsonPrimitive(USER);
            JsonPrimitive revision = claims.getAsJsonPrimitive(REVISION);
            if (user == null || !user.isString() || revision == null || !revision.isNumber()) {
                return null;
            }
            JsonElement tenant = claims.get(TENANT);
            return new Claims(
                    user.getAsString(),
                    revision.getAsLong(),
                    tenant == null ? defaultTenant : tenant.getAsString(),
                    claims.has(SINCE) ? Long.valueOf(claims.get(SINCE).getAsLong()) : null,
                    time(claims, NOT_BEFORE, Double.NEGATIVE_INFINITY),
                    time(claims, EXPIRES, Double.POSITIVE_INFINITY));
        } catch (IllegalArgumentException
                | IllegalStateException
                | ClassCastException
                | UnsupportedOperationException
                | JsonParseException e) {
            // Not base64, not JSON, or not of that shape.
            return null;
        }
    }

    private static JsonObject parse(String part) {
        String json = new String(Base64.getUrlDecoder().decode(part), StandardCharsets.UTF_8);
        return JsonParser.parseString(json).getAsJsonObject();
    }

    private static double time(JsonObject claims, String name, double otherwise) {
        JsonElement given = claims.get(name);
        return given == null ? otherwise : given.getAsDouble();
    }
}
