package io.lattice.gateway.auth;

import io.lattice.gateway.admission.FairExecutor;
import io.lattice.gateway.admission.Pool;
import io.lattice.gateway.admission.Share;
import io.lattice.gateway.rpc.Reply;
import java.nio.charset.StandardCharsets;
import java.security.SecureRandom;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.bouncycastle.crypto.generators.OpenBSDBCrypt;

/// Hashes passwords with bcrypt, which takes long on purpose: on a few threads of its own, on which tenants take turns.
/// Each password takes one of its tenant's places. Thread-safe.
public final class Passwords implements AutoCloseable {
    /// Of the password in UTF-8: bcrypt looks at no more.
    static final int BYTES_MAX = 72;

    private static final int SALT_BYTES = 16;
    private static final int HASH_CHARS = 60;

    /// What etcd writes.
    private static final String VERSION = "2a";

    private final int cost;
    private final ThreadPoolExecutor threads;
    private final FairExecutor lanes;
    private final Pool places;
    private final SecureRandom random = new SecureRandom();

    /// Of no password that anybody knows.
    private final String decoy;

    /// @param cost two to the power of it are the rounds
    public Passwords(int cost, Pool places) {
        this.places = places;
        this.cost = cost;
        // The other half is left to those who are in already.
        int count = Math.max(1, Runtime.getRuntime().availableProcessors() / 2);
        this.threads =
                new ThreadPoolExecutor(
                        count,
                        count,
                        10,
                        TimeUnit.SECONDS,
                        new LinkedBlockingQueue<>(),
                        Thread.ofPlatform().name("lattice-passwords-", 0).daemon().factory());
        threads.allowCoreThreadTimeOut(true);
        this.lanes = new FairExecutor(threads, count, count, Integer.MAX_VALUE);
        this.decoy = "$%s$%02d$%s".formatted(VERSION, cost, ".".repeat(53));
    }

    /// Runs a part of a tenant's call where passwords are hashed, when it is its turn. Clients that have gone by then cost nothing:
    /// those that try again and again would keep the queue full.
    ///
    /// @throws io.grpc.StatusRuntimeException if the tenant has no place left
    void run(int keyspace, Reply<?> reply, Runnable part) {
        Share share = places.of(keyspace);
        share.take(1);
        lanes.of(keyspace)
                .execute(() -> {
                    share.release(1);
                    if (reply.isWanted()) {
                        reply.guard(part);
                    }
                });
    }

    /// Hashes a password, with a new salt. Takes long.
    String hash(String password) {
        byte[] salt = new byte[SALT_BYTES];
        random.nextBytes(salt);
        return OpenBSDBCrypt.generate(
                VERSION, password.getBytes(StandardCharsets.UTF_8), salt, cost);
    }

    /// Whether a password has a hash, which may be an etcd's. Takes long.
    static boolean fits(String password, String hash) {
        if (hash.length() != HASH_CHARS) {
            // That of a user without a password: nothing fits.
            return false;
        }
        return OpenBSDBCrypt.checkPassword(hash, password.getBytes(StandardCharsets.UTF_8));
    }

    /// Takes as long as [#fits], so that an answer doesn't tell by its time which users exist.
    void pretend(String password) {
        var _ = fits(password, decoy);
    }

    @Override
    public void close() {
        threads.shutdownNow();
    }
}
