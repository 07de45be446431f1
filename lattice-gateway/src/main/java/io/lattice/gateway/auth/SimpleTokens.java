package io.lattice.gateway.auth;

import io.lattice.gateway.admission.Pool;
import io.lattice.gateway.admission.Share;
import io.lattice.gateway.admission.Tenant;
import io.lattice.proto.peer.TokenHolder;
import io.lattice.statemachine.auth.Requester;
import io.lattice.statemachine.auth.TokenListener;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.LongFunction;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// Stores etcd-style simple tokens: random strings that are issued through the Raft log, so that
/// every node knows them. They are kept in memory only, so users must log in again after a restart.
///
/// A token expires on a node when it has not been used there for the token TTL. A tenant with too
/// many tokens loses its least recently used one. Refusing logins instead would lock out the
/// tenant's administrators too.
final class SimpleTokens implements Tokens, TokenListener {

    private static final int PREFIX_LETTERS = 16;
    private static final String LETTERS = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ";

    private final long ttlNanos;
    private final LongSupplier nanoClock;
    private final SecureRandom random = new SecureRandom();

    private final Pool places;

    /// The tokens by keyspace (a tenant's numeric key prefix), each map in LRU order. Guarded by
    /// this.
    private final Map<Integer, Map<String, Token>> tokens = new HashMap<>();

    private static final class Token {

        private final String user;
        private long usedNanos;

        Token(String user, long usedNanos) {
            this.user = user;
            this.usedNanos = usedNanos;
        }
    }

    SimpleTokens(Duration ttl, LongSupplier nanoClock, Pool places) {
        this.places = places;
        this.ttlNanos = ttl.toNanos();
        this.nanoClock = nanoClock;
    }

    /// Returns the random part for a token that is about to be issued.
    String newPrefix() {
        StringBuilder prefix = new StringBuilder(PREFIX_LETTERS);
        for (int i = 0; i < PREFIX_LETTERS; i++) {
            prefix.append(LETTERS.charAt(random.nextInt(LETTERS.length())));
        }
        return prefix.toString();
    }

    /// Returns the index of the log entry that the token claims issued it, or -1 if the token is
    /// malformed.
    static long indexOf(String token) {
        int dot = token.indexOf('.');
        if (dot < 0) {
            return -1;
        }
        try {
            return Long.parseLong(token, dot + 1, token.length(), 10);
        } catch (NumberFormatException e) {
            return -1;
        }
    }

    @Override
    public synchronized @Nullable Requester find(Tenant tenant, String token, long authRevision) {
        return use(tokens.getOrDefault(tenant.keyspace(), Map.of()).get(token), authRevision);
    }

    private synchronized @Nullable Requester use(@Nullable Token known, long authRevision) {
        long now = nanoClock.getAsLong();
        if (known == null || isOver(known, now)) {
            return null;
        }
        known.usedNanos = now;
        return new Requester(known.user, authRevision);
    }

    /// Returns a token that only one call knows, because another member has vouched for it. The function
    /// takes the auth revision. It returns null once the users have changed or the token has expired.
    LongFunction<@Nullable Requester> borrow(TokenHolder holder) {
        Token token = new Token(holder.getUser(), nanoClock.getAsLong());
        return revision -> revision == holder.getAuthRevision() ? use(token, revision) : null;
    }

    private Map<String, Token> of(int keyspace) {
        return tokens.computeIfAbsent(keyspace, _ -> new LinkedHashMap<>(16, 0.75f, true));
    }

    private boolean isOver(Token token, long now) {
        return now - token.usedNanos > ttlNanos;
    }

    @Override
    public synchronized void given(int keyspace, String user, String token) {
        long now = nanoClock.getAsLong();
        // Expire tokens of all tenants, or an idle tenant's tokens would count against the limit
        // forever.
        tokens.keySet().forEach(each -> removeExpired(each, now));
        Map<String, Token> own = of(keyspace);
        Share share = places.of(keyspace);
        if (own.put(token, new Token(user, now)) != null || share.tryTake(1)) {
            return;
        }
        if (own.size() == 1) {
            share.add(1);
        } else {
            own.remove(own.keySet().iterator().next());
        }
    }

    private void removeExpired(int keyspace, long now) {
        Iterator<Token> oldest = of(keyspace).values().iterator();
        while (oldest.hasNext() && isOver(oldest.next(), now)) {
            oldest.remove();
            places.of(keyspace).release(1);
        }
    }

    private void remove(int keyspace, Predicate<Token> which) {
        Map<String, Token> own = of(keyspace);
        int before = own.size();
        own.values().removeIf(which);
        places.of(keyspace).release(before - own.size());
    }

    @Override
    public synchronized void taken(int keyspace, String user) {
        remove(keyspace, token -> token.user.equals(user));
    }

    @Override
    public synchronized void takenAll(int keyspace) {
        remove(keyspace, _ -> true);
        tokens.remove(keyspace);
    }

    @Override
    public synchronized void lost() {
        List.copyOf(tokens.keySet()).forEach(this::takenAll);
    }
}
