package io.lattice.cli.resize;

import java.net.URI;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/// Decides whether a rolling restart may begin. Such a restart goes from the last member to the
/// first, and waits until each is ready again. Only its first step can therefore cost the majority,
/// and only if the last member is up. Used by one thread.
final class RestartCheck {
    /// An election, or a name that does not resolve yet, must not pass for a lost majority.
    private static final long OUTAGE_NANOS = TimeUnit.SECONDS.toNanos(10);

    private final MemberCalls calls;
    private final List<URI> members;

    /// When the majority was first found missing; null while there is one.
    private @Nullable Long lostNanos;

    /// Takes the peer URLs of the members, in the order of the endpoints of `calls`.
    RestartCheck(MemberCalls calls, List<URI> members) {
        this.calls = calls;
        this.members = members;
    }

    /// Returns what is in the way, or empty if the restart may begin. A single member has no
    /// majority to keep. Neither has a cluster that has lost it, and the restart may be its cure.
    Optional<String> obstacle() {
        if (members.size() == 1) {
            return Optional.empty();
        }
        List<URI> down =
                IntStream.range(0, members.size())
                        .filter(index -> !calls.serves(index))
                        .mapToObj(members::get)
                        .toList();
        int spare = members.size() - down.size() - (members.size() / 2 + 1);
        if (spare < 0) {
            if (lostNanos == null) {
                lostNanos = System.nanoTime();
            }
            return System.nanoTime() - lostNanos < OUTAGE_NANOS
                    ? Optional.of(
                            "most members are not healthy; waiting to see whether the cluster regains quorum")
                    : Optional.empty();
        }
        lostNanos = null;
        if (spare > 0 || down.contains(members.getLast())) {
            return Optional.empty();
        }
        return Optional.of(
                "waiting for %s to be healthy, because restarting %s now would make the cluster lose quorum"
                        .formatted(down, members.getLast()));
    }
}
