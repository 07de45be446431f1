package io.lattice.cli.resize;

import io.lattice.cli.client.EtcdException;
import io.lattice.cli.inspect.Nodes;
import io.lattice.cli.inspect.StopCheck;
import io.lattice.proto.etcdserverpb.Member;
import java.io.IOException;
import java.net.URI;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// Decides whether a rolling restart may begin. Such a restart goes from the last member to the
/// first, and waits until each is ready again. Only its first step can therefore cost the majority,
/// and [StopCheck] judges that step. Used by one thread.
final class RestartCheck {
    /// An election, or a name that does not resolve yet, must not pass for a lost majority.
    private static final long OUTAGE_NANOS = TimeUnit.SECONDS.toNanos(10);

    private final MemberCalls calls;
    private final Nodes nodes;
    private final List<URI> members;

    /// When the majority was first found missing; null while there is one.
    private @Nullable Long lostNanos;

    /// Takes the peer URLs of the members, in the order of the endpoints of `calls`.
    RestartCheck(MemberCalls calls, Nodes nodes, List<URI> members) {
        this.nodes = nodes;
        this.calls = calls;
        this.members = members;
    }

    /// Returns what is in the way, or empty if the restart may begin. A single member has no
    /// majority to keep. Neither has a cluster that has lost it, and the restart may be its cure.
    Optional<String> obstacle() throws IOException {
        if (members.size() == 1) {
            return Optional.empty();
        }
        Map<String, String> problems = new TreeMap<>();
        for (int index = 0; index < members.size(); index++) {
            problems.put(
                    members.get(index).toString(), calls.serves(index) ? "" : "does not serve");
        }
        if (StopCheck.obstacle("", members.size(), problems).isPresent()) {
            if (lostNanos == null) {
                lostNanos = System.nanoTime();
            }
            return System.nanoTime() - lostNanos < OUTAGE_NANOS
                    ? Optional.of(
                            "most members are not healthy; waiting to see whether the cluster regains quorum")
                    : Optional.empty();
        }
        lostNanos = null;
        problems.remove(members.getLast().toString());
        return obstacleOfLast(problems)
                .map(text ->
                        "waiting, because restarting %s now would make the cluster lose quorum. %s"
                                .formatted(members.getLast(), text));
    }

    /// Takes the problems that the other members show at their endpoints, which is all that a caller without a login sees.
    private Optional<String> obstacleOfLast(Map<String, String> others) throws IOException {
        try {
            Optional<String> node =
                    calls.list().stream()
                            .filter(member -> Resize.isAt(member, members.getLast()))
                            .map(Member::getName)
                            .findFirst();
            StopCheck check = StopCheck.of(nodes);
            if (node.filter(check.nodes()::contains).isPresent()) {
                return check.obstacles(node.get()).stream().findFirst();
            }
        } catch (EtcdException e) {
            if (!MemberCalls.isForbidden(e)) {
                return Optional.of(String.valueOf(e.getMessage()));
            }
        }
        return StopCheck.obstacle("The cluster", members.size(), others);
    }
}
