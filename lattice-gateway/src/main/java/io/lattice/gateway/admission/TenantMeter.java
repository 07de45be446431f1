package io.lattice.gateway.admission;

import io.github.bucket4j.Bucket;
import io.lattice.cp.policy.QuotaPolicy;
import java.time.Duration;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;

/// Rate-limits one tenant, or one limited client, on this node, by requests per second and by request and response bytes
/// per second. Each rate has a token bucket that holds one second's worth and refills continuously.
/// A rate of 0 means unlimited. Lease keepalives have a separate bucket, whose rate grows with the
/// tenant's number of leases.
///
/// The byte bucket may go negative, because a response, or a request larger than the bucket, cannot
/// be split. The tenant then has to wait until the bucket has refilled.
///
/// Thread-safe; never blocks.
public final class TenantMeter {
    private static final Duration PERIOD = Duration.ofSeconds(1);

    /// Keepalives allowed per lease per second. Clients renew after a third of the TTL, and the
    /// shortest usual TTL is 2 s.
    private static final int KEEPALIVES_PER_LEASE = 2;

    /// A viewer may ask about all nodes through this one.
    private static final int DIAGNOSES_PER_SECOND = 20;

    private final @Nullable Bucket requests;
    private final @Nullable Bucket bytes;

    /// Holds nanoseconds, because the rate of keepalives changes with the number of leases.
    private final @Nullable Bucket keepAlives;

    private final @Nullable Bucket diagnoses;
    private final QuotaPolicy quota;
    private final LongAdder calls;
    private final LongAdder throttled;

    TenantMeter(QuotaPolicy quota) {
        this(quota, new LongAdder(), new LongAdder());
    }

    private TenantMeter(QuotaPolicy quota, LongAdder calls, LongAdder throttled) {
        this.quota = quota;
        this.calls = calls;
        this.throttled = throttled;
        this.requests = bucket(quota.requestsPerSecond());
        this.bytes = bucket(quota.bytesPerSecond());
        this.keepAlives = requests == null ? null : bucket(PERIOD.toNanos());
        this.diagnoses = isLimited() ? bucket(DIAGNOSES_PER_SECOND) : null;
    }

    /// Returns the meter for a policy: this one if the policy is unchanged, otherwise a meter with
    /// full buckets that keeps the count of throttled requests.
    TenantMeter by(QuotaPolicy policy) {
        return policy.equals(quota) ? this : new TenantMeter(policy, calls, throttled);
    }

    private static @Nullable Bucket bucket(long rate) {
        // A bucket cannot gain more than one token in a nanosecond.
        long perSecond = Math.min(rate, PERIOD.toNanos());
        return perSecond == 0
                ? null
                : Bucket.builder()
                        .addLimit(
                                limit -> limit.capacity(perSecond).refillGreedy(perSecond, PERIOD))
                        .withNanosecondPrecision()
                        .build();
    }

    /// Admits a request and charges it to the quota, unless the quota is exhausted.
    ///
    /// @param size the size of the request in bytes
    /// @return 0 if the request is admitted, otherwise the nanoseconds until the tenant is within
    ///     its quota again
    long admit(int size) {
        calls.increment();
        if (bytes != null && bytes.getAvailableTokens() < 1) {
            throttled.increment();
            return Math.max(1, bytes.estimateAbilityToConsume(1).getNanosToWaitForRefill());
        }
        if (requests != null) {
            var probe = requests.tryConsumeAndReturnRemaining(1);
            if (!probe.isConsumed()) {
                throttled.increment();
                return Math.max(1, probe.getNanosToWaitForRefill());
            }
        }
        used(size);
        return 0;
    }

    /// Admits one of the few calls that find out who has used up the quota. They have a rate of
    /// their own.
    boolean admitDiagnosis() {
        return diagnoses != null && diagnoses.tryConsume(1);
    }

    /// Returns whether the tenant has a request rate limit or a byte rate limit.
    public boolean isLimited() {
        return requests != null || bytes != null;
    }

    /// Counts a message on a watch stream as a request, even if that exceeds the quota. The stream
    /// makes up for the excess by pausing for [#pauseNanos].
    public void countMessage(int size) {
        if (requests != null) {
            var _ = requests.consumeIgnoringRateLimits(1);
        }
        used(size);
    }

    /// Returns how long watch streams have to wait before they read their next message.
    public long pauseNanos() {
        return Math.max(debtNanos(requests), debtNanos(bytes));
    }

    /// Counts a keepalive. Keepalives have a rate of their own, so that a tenant that is over its
    /// quota does not lose its leases.
    ///
    /// @param leases how many the tenant has
    public void countKeepAlive(long leases) {
        if (keepAlives != null) {
            long perSecond = quota.requestsPerSecond() + KEEPALIVES_PER_LEASE * leases;
            var _ = keepAlives.consumeIgnoringRateLimits(Math.max(1, PERIOD.toNanos() / perSecond));
        }
    }

    /// Returns how long keepalive streams have to wait before they read further messages.
    public long keepAlivePauseNanos() {
        return debtNanos(keepAlives);
    }

    private static long debtNanos(@Nullable Bucket bucket) {
        return bucket == null ? 0 : bucket.estimateAbilityToConsume(1).getNanosToWaitForRefill();
    }

    /// Returns whether the tenant has a byte rate limit.
    boolean countsBytes() {
        return bytes != null;
    }

    /// Charges bytes to the quota unconditionally, even if that exceeds it.
    public void used(int size) {
        if (bytes != null && size > 0) {
            var _ = bytes.consumeIgnoringRateLimits(size);
        }
    }

    /// Returns the number of requests throttled since the node started.
    public long throttled() {
        return throttled.sum();
    }

    /// Returns how many calls this node has checked against the quota, with those that it refused.
    public long calls() {
        return calls.sum();
    }
}
