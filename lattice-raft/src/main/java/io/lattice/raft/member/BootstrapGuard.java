package io.lattice.raft.member;

import com.google.common.net.InetAddresses;
import io.lattice.raft.log.DirectoryException;
import io.lattice.raft.member.GroupSettings.PeerAddress;
import io.lattice.raft.peer.StrayCalls;
import java.net.InetAddress;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Keeps a node without data from bootstrapping the first group against evidence that its cluster exists. [Formation] asks
/// the configured members. This class weighs the other evidence: a node that calls this address as a member's
/// ([StrayCalls]), and a backup. Used by the thread that opens the group.
public final class BootstrapGuard {
    /// How long the Raft port must have been open. A leader tries again after 250 ms.
    private static final Duration LISTEN_ON_LOOPBACK = Duration.ofMillis(300);

    /// This also covers an election among the other members, and a leader of version 0.6.0, which pauses for 2 s.
    private static final Duration LISTEN = Duration.ofMillis(2_500);

    /// How long evidence counts before it has to be found again.
    private static final Duration VALID = Duration.ofSeconds(5);

    private static final long POLL_MS = 10;

    private final NodeSettings node;
    private final StrayCalls calls;
    private final Supplier<Optional<String>> backup;
    private final long openedNanos = System.nanoTime();

    private @Nullable CompletableFuture<Optional<String>> reading;
    private long readNanos;

    /// Whether a reading of the backup has finished.
    private boolean read;

    /// What the last reading has found.
    private Optional<String> saved = Optional.empty();

    /// Since when all other members have responded that they have no data; null if they do not.
    private @Nullable Long allEmptyNanos;

    /// Creates the guard of a node whose Raft port has just been opened.
    ///
    /// @param backup returns the message for the operator if a backup shows that the cluster exists, or cannot be read. It
    ///     may block
    public BootstrapGuard(NodeSettings node, StrayCalls calls, Supplier<Optional<String>> backup) {
        this.node = node;
        this.calls = calls;
        this.backup = backup;
    }

    /// Returns whether all evidence is in, and none of it speaks against a bootstrap.
    boolean allows(GroupSettings group) throws InterruptedException {
        readBackup();
        boolean alone = group.members().size() == 1;
        // A single node has nobody to ask meanwhile, and starts as early as it can.
        while (alone && call(group) == null && isListening(group, true)) {
            TimeUnit.MILLISECONDS.sleep(POLL_MS);
        }
        readBackup();
        return !isListening(group, alone) && call(group) == null && read && saved.isEmpty();
    }

    /// Returns why the node waits, after [#allows] has refused and no configured member has reported a log.
    ///
    /// @param allRespond whether all other members have responded
    /// @throws KnownMembersException if the node can rejoin through members that it does not know yet
    /// @throws DirectoryException if no configured member is left to wait for
    String obstacle(GroupSettings group, boolean allRespond) {
        StrayCalls.Call call = call(group);
        if (call != null && namesUnknownMembers(call, group)) {
            throw new KnownMembersException(call.caller(), call.members());
        }
        Optional<String> found = call != null ? Optional.of(explain(call)) : saved;
        if (found.isEmpty()) {
            return "checking that the cluster does not exist already";
        }
        long now = System.nanoTime();
        if (!allRespond) {
            allEmptyNanos = null;
        } else if (allEmptyNanos == null) {
            allEmptyNanos = now;
        }
        Long since = allEmptyNanos;
        // A member that has been restored needs a moment before it reports a log.
        if (group.members().size() == 1 || (since != null && now - since >= VALID.toNanos())) {
            throw new DirectoryException(found.get());
        }
        return found.get();
    }

    private void readBackup() {
        long now = System.nanoTime();
        if (reading != null && reading.isDone()) {
            saved = reading.join();
            read = true;
            reading = null;
            readNanos = now;
        }
        if (reading == null
                && (!read || (saved.isPresent() && now - readNanos >= VALID.toNanos()))) {
            reading =
                    CompletableFuture.supplyAsync(
                            backup,
                            Thread.ofPlatform().name("lattice-bootstrap-check").daemon()::start);
        }
    }

    /// Returns whether a call may still come. The members of a new cluster connect to each other anyway, so only a single
    /// node takes a connection as the beginning of one.
    private boolean isListening(GroupSettings group, boolean alone) {
        boolean brief =
                ConfiguredPeers.of(group)
                                .address(node.nodeId())
                                .filter(BootstrapGuard::isLocal)
                                .isPresent()
                        && !(alone && calls.hasConnection());
        return System.nanoTime() - openedNanos < (brief ? LISTEN_ON_LOOPBACK : LISTEN).toNanos();
    }

    private static boolean isLocal(PeerAddress address) {
        if (!InetAddresses.isInetAddress(address.host())) {
            return address.host().equalsIgnoreCase("localhost");
        }
        InetAddress literal = InetAddresses.forString(address.host());
        return literal.isLoopbackAddress() || literal.isAnyLocalAddress();
    }

    /// Returns a recent call, or null. Another group's counts too, because the cluster may have had another name. But a
    /// control plane may give a new group to a node that is still rejoining its other groups.
    private StrayCalls.@Nullable Call call(GroupSettings group) {
        StrayCalls.Call last = calls.last();
        return last != null
                        && System.nanoTime() - last.nanos() < VALID.toNanos()
                        && (group.fixed() || last.group().equals(group.id()))
                ? last
                : null;
    }

    private boolean namesUnknownMembers(StrayCalls.Call call, GroupSettings group) {
        ConfiguredPeers known = ConfiguredPeers.of(group);
        return group.fixed()
                && call.group().equals(group.id())
                && call.member().equals(node.nodeId())
                && call.members().containsKey(node.nodeId())
                && call.members().keySet().stream().anyMatch(id -> known.address(id).isEmpty());
    }

    private String explain(StrayCalls.Call call) {
        return "this node has no data in %s, but node %s calls its address as the member %s of an existing cluster. If a disk is not mounted, mount it. To rejoin that cluster, list all its members%s in cluster.peers, or in --initial-cluster with --initial-cluster-state=existing. If it has lost its majority, run `lattice recover` on %s. To create a new cluster instead, first stop the former members, or remove %s from their cluster."
                .formatted(
                        node.dataDirectory(),
                        call.caller(),
                        call.member(),
                        call.members().isEmpty() ? "" : " " + call.members(),
                        call.caller(),
                        call.member());
    }
}
