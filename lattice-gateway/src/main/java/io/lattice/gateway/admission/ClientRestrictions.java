package io.lattice.gateway.admission;

import io.lattice.gateway.audit.VisibleText;
import io.lattice.proto.admin.RestrictionStatus;
import io.lattice.proto.manifest.RestrictedClient;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// Indexes the limits and blocks of one manifest. Each of them ends by this node's own wall clock, so
/// its end needs neither a leader nor a write. Immutable except for the meters.
public final class ClientRestrictions {
    private final Map<String, ClientRestriction> byClient = new HashMap<>();

    /// Indexes rules. One that is unchanged keeps its meter.
    ClientRestrictions(List<RestrictedClient> rules, @Nullable ClientRestrictions before) {
        for (RestrictedClient rule : rules) {
            ClientRestriction former =
                    before == null ? null : before.byClient.get(rule.getClient());
            byClient.put(
                    rule.getClient(),
                    former != null && former.rule().equals(rule)
                            ? former
                            : new ClientRestriction(rule));
        }
    }

    boolean isEmpty() {
        return byClient.isEmpty();
    }

    /// Returns a client's restriction, which may have ended, or null.
    @Nullable ClientRestriction of(ClientId client) {
        return byClient.get(nameOf(client));
    }

    /// Returns a client as `lattice top` prints it, with escapes for invisible characters.
    public static String nameOf(ClientId client) {
        return VisibleText.line(client.toString());
    }

    /// Returns the current time in seconds since 1970. It is rounded up, so that no rule ends early.
    public static long second() {
        return Math.ceilDiv(System.currentTimeMillis(), 1000);
    }

    /// Returns whether a rule's time is over.
    public static boolean hasEnded(RestrictedClient rule) {
        return second() > rule.getUntilSecond();
    }

    /// Describes those of some rules that have not ended.
    public static List<RestrictionStatus> describe(List<RestrictedClient> rules) {
        long now = second();
        return rules.stream()
                .filter(rule -> !hasEnded(rule))
                .map(rule ->
                        RestrictionStatus.newBuilder()
                                .setClient(rule.getClient())
                                .setBlocked(rule.getBlocked())
                                .setRequestsPerSecond(rule.getRequestsPerSecond())
                                .setBytesPerSecond(rule.getBytesPerSecond())
                                .setUntilSecond(rule.getUntilSecond())
                                .setRemainingSeconds(rule.getUntilSecond() - now)
                                .build())
                .toList();
    }
}
