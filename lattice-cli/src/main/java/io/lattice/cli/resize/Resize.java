package io.lattice.cli.resize;

import io.grpc.Status;
import io.lattice.cli.client.ClusterAddress;
import io.lattice.cli.client.EtcdException;
import io.lattice.cli.inspect.Nodes;
import io.lattice.proto.etcdserverpb.Member;
import java.io.IOException;
import java.io.PrintWriter;
import java.net.URI;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/// Adds or removes members, one at a time, until the cluster has the wanted ones. Each step follows
/// from the current member list, so a resize may be ended and run again at any time. A step that
/// the cluster refuses for now is repeated until the timeout. Used by one thread.
public final class Resize implements AutoCloseable {
    private static final long PAUSE_MS = 500;

    private final ClusterAddress address;
    private final MemberCalls calls;
    private final List<URI> wanted;
    private final Duration timeout;
    private final long deadlineNanos;
    private final PrintWriter out;

    /// The wanted members that [#grow] has seen in the list.
    private final Set<URI> seen = new HashSet<>();

    /// One attempt to get closer to the goal.
    private interface Attempt {
        /// Returns what has happened or what is in the way, or empty if nothing is left to do.
        Optional<String> make() throws IOException;
    }

    /// An [Attempt] that follows from the current members.
    private interface Step {
        Optional<String> take(List<Member> members) throws IOException;
    }

    /// Prepares a resize.
    ///
    /// @param address has the client URLs of the wanted members, in their order
    /// @param wanted the peer URLs of the wanted members; only their hosts and ports are compared
    /// @param timeout the time from now on for all calls together
    /// @param out receives the progress
    public Resize(ClusterAddress address, List<URI> wanted, Duration timeout, PrintWriter out)
            throws IOException {
        this.address = address;
        this.calls = new MemberCalls(address);
        this.wanted = List.copyOf(wanted);
        this.timeout = timeout;
        this.deadlineNanos = System.nanoTime() + timeout.toNanos();
        this.out = out;
    }

    /// Adds the wanted members that are missing. The cluster may refuse a member until the node of
    /// the previous one has joined, so the nodes must be running.
    ///
    /// @throws IOException at the timeout, or if someone else removes a wanted member meanwhile
    public void grow() throws IOException, InterruptedException {
        repeat(() -> withMembers(this::addOne));
    }

    /// Removes the members that are not wanted. Their nodes may be stopped once this has returned.
    /// No member is removed while a wanted one that has ever started is unhealthy.
    ///
    /// @throws IOException at the timeout
    public void shrink() throws IOException, InterruptedException {
        repeat(() -> withMembers(this::removeOne));
    }

    /// Returns once the members can restart one by one, from the last to the first, without costing
    /// the cluster its majority.
    ///
    /// @param size how many of the wanted members, from the first on, the cluster has so far
    /// @throws IOException at the timeout
    public void awaitSafeRestart(int size) throws IOException, InterruptedException {
        try (Nodes nodes = new Nodes(address)) {
            repeat(new RestartCheck(calls, nodes, wanted.subList(0, size))::obstacle);
        }
    }

    private Optional<String> addOne(List<Member> members) throws IOException {
        List<URI> missing =
                wanted.stream()
                        .filter(url -> members.stream().noneMatch(member -> isAt(member, url)))
                        .toList();
        for (URI url : missing) {
            if (seen.contains(url)) {
                // Adding it again would undo a later shrink, whose nodes are about to be stopped.
                throw new IOException(
                        url
                                + " was removed while this command ran, so it adds no more members. Someone else may be shrinking the cluster. Check which size it should have before you run the command again.");
            }
        }
        wanted.stream().filter(url -> !missing.contains(url)).forEach(seen::add);
        if (missing.isEmpty()) {
            return Optional.empty();
        }
        calls.add(missing.getFirst());
        seen.add(missing.getFirst());
        return Optional.of("added " + missing.getFirst());
    }

    private Optional<String> removeOne(List<Member> members) throws EtcdException {
        calls.awaitRemovals();
        List<Member> leaving = members.stream().filter(member -> !isWanted(member)).toList();
        if (leaving.isEmpty()) {
            return Optional.empty();
        }
        Set<Long> healthy = calls.healthy();
        List<String> unhealthy =
                members.stream()
                        .filter(member -> isWanted(member) && !healthy.contains(member.getID()))
                        .map(Member::getName)
                        .filter(name -> !name.isEmpty())
                        .sorted()
                        .toList();
        if (!unhealthy.isEmpty()) {
            return Optional.of("waiting for the members that stay to be healthy: " + unhealthy);
        }
        // The cluster refuses to remove a member that runs if the rest has no majority. Another
        // member may be the one that is down, so each gets its turn.
        String refusal = "";
        for (Member member : leaving) {
            try {
                calls.remove(member.getID());
                return Optional.of("removed " + member.getPeerURLs(0));
            } catch (EtcdException e) {
                if (!isRefusedAsUnsafe(e)) {
                    throw e;
                }
                refusal = e.getMessage();
            }
        }
        return Optional.of("waiting: " + refusal);
    }

    private static boolean isRefusedAsUnsafe(EtcdException e) {
        String reason = e.reason();
        return reason.contains("unhealthy cluster")
                || reason.contains("not enough started members");
    }

    private void repeat(Attempt attempt) throws IOException, InterruptedException {
        String reported = "";
        while (true) {
            Optional<String> state = attempt.make();
            if (state.isEmpty()) {
                return;
            }
            if (!state.get().equals(reported)) {
                reported = state.get();
                out.println(reported);
            }
            if (System.nanoTime() - deadlineNanos >= 0) {
                throw new IOException(
                        "the resize has not finished after %d s. It continues if you run the command again. Its last state was: %s"
                                .formatted(timeout.toSeconds(), reported));
            }
            TimeUnit.MILLISECONDS.sleep(PAUSE_MS);
        }
    }

    private Optional<String> withMembers(Step step) throws IOException {
        try {
            List<Member> members = calls.list();
            if (members.stream().noneMatch(this::isWanted)) {
                throw new IOException(
                        "none of %s is a member of the cluster. The list must keep at least one of the members %s."
                                .formatted(
                                        wanted,
                                        members.stream().map(it -> it.getPeerURLs(0)).toList()));
            }
            return step.take(members);
        } catch (EtcdException e) {
            // The preconditions that Lattice adds to etcd's do not pass with time.
            if (MemberCalls.isForbidden(e)
                    || (e.hasCode(Status.Code.FAILED_PRECONDITION) && !e.isErrorOfEtcd())) {
                throw new IOException("the cluster refuses: " + e.getMessage(), e);
            }
            return Optional.of("waiting: " + e.getMessage());
        }
    }

    private boolean isWanted(Member member) {
        return wanted.stream().anyMatch(url -> isAt(member, url));
    }

    static boolean isAt(Member member, URI url) {
        return member.getPeerURLsList().stream()
                .map(listed -> listed.substring(listed.indexOf("://") + "://".length()))
                .anyMatch(url.getRawAuthority()::equalsIgnoreCase);
    }

    @Override
    public void close() {
        calls.close();
    }
}
