package io.lattice.gateway.auth;

import io.lattice.gateway.admission.FairExecutor;
import io.lattice.gateway.admission.Pool;
import io.lattice.gateway.admission.Share;
import io.lattice.gateway.rpc.Reply;
import io.lattice.raft.connections.Processors;
import java.nio.charset.StandardCharsets;
import java.security.SecureRandom;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.bouncycastle.crypto.generators.OpenBSDBCrypt;

/// Hashes and verifies passwords with bcrypt. bcrypt is deliberately slow, so the work runs on a
/// few dedicated threads that are scheduled fairly among tenants and clients. Each queued password counts
/// against its tenant's limit on pending hashes. Thread-safe.
public final class Passwords implements AutoCloseable {
    /// Maximum password length in UTF-8. bcrypt ignores further bytes.
    static final int BYTES_MAX = 72;

    private static final int SALT_BYTES = 16;
    private static final int HASH_CHARS = 60;

    /// The bcrypt version that etcd writes.
    private static final String VERSION = "2a";

    private final int cost;
    private final ThreadPoolExecutor threads;
    private final FairExecutor lanes;
    private final Pool places;
    private final SecureRandom random = new SecureRandom();

    /// A hash that matches no known password.
    private final String decoy;

    /// Creates the hasher and its thread pool.
    ///
    /// @param cost the bcrypt cost: the base-2 logarithm of the number of rounds
    public Passwords(int cost, Pool places) {
        this.places = places;
        this.cost = cost;
        // Leave half of the processors for clients that are already logged in.
        int count = Math.max(1, Processors.usable() / 2);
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

    /// Queues part of a tenant's call on the password threads. The task is skipped if the client
    /// has gone by then, because clients that keep retrying would otherwise keep the queue full.
    ///
    /// @throws io.grpc.StatusRuntimeException if the tenant has too many queued passwords
    void run(int keyspace, Reply<?> reply, Runnable part) {
        Share share = places.of(keyspace).of(reply.client());
        share.take(1);
        lanes.of(keyspace, reply.client())
                .execute(() -> {
                    share.release(1);
                    if (reply.isWanted()) {
                        reply.guard(part);
                    } else {
                        reply.abandon();
                    }
                });
    }

    /// Hashes a password with a fresh salt. This is slow.
    String hash(String password) {
        byte[] salt = new byte[SALT_BYTES];
        random.nextBytes(salt);
        return OpenBSDBCrypt.generate(
                VERSION, password.getBytes(StandardCharsets.UTF_8), salt, cost);
    }

    /// Returns whether a password matches a hash, which may have been created by etcd. This is
    /// slow.
    static boolean fits(String password, String hash) {
        if (hash.length() != HASH_CHARS) {
            // The user has no password, so nothing matches.
            return false;
        }
        return OpenBSDBCrypt.checkPassword(hash, password.getBytes(StandardCharsets.UTF_8));
    }

    /// Takes as long as [#fits], so that response times do not reveal which users exist.
    void pretend(String password) {
        var _ = fits(password, decoy);
    }

    @Override
    public void close() {
        threads.shutdownNow();
    }
}
