package io.lattice.raft;

import io.lattice.proto.peer.EtcdLogSummary;
import io.lattice.proto.peer.ProbeReply;
import io.lattice.raft.member.EtcdLogs;
import io.lattice.raft.member.VariantChoice;
import io.lattice.raft.member.VariantChoice.Copy;
import io.lattice.raft.member.VariantChoice.Hold;
import io.lattice.statemachine.backup.EtcdConversion.Converted;
import io.lattice.statemachine.backup.EtcdOrigin;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/// Follows [VariantChoice] for a member that has converted etcd's data. It reads the other members'
/// probe responses, and builds this member's. One thread owns it.
final class VariantExchange {
    private final EtcdLogSummary log;
    private final Converted original;
    private Converted current;
    private boolean offers;

    VariantExchange(EtcdLogSummary log, Converted original) {
        this.log = log;
        this.original = original;
        this.current = original;
    }

    /// Returns the state that a member has converted, if it has one.
    static Optional<EtcdOrigin> originOf(ProbeReply reply) {
        return EtcdOrigin.parse(
                reply.hasEtcdLog() ? reply.getEtcdLog().getConverted() : reply.getRestored());
    }

    /// Takes one step with the responses of the other voters, and returns the state once it is settled.
    Optional<Converted> step(List<ProbeReply> voters) {
        if (voters.stream().anyMatch(this::isConverting)) {
            return Optional.empty();
        }
        VariantChoice choice =
                new VariantChoice(
                        new Copy(current.origin().name(), isAdopted() ? Hold.ADOPTED : Hold.OWN),
                        voters.stream().flatMap(reply -> copyOf(reply).stream()).toList());
        String best = choice.best(original.origin().name());
        offers = choice.isDisputed();
        if (best.equals(current.origin().name())) {
            return choice.isSettled(log.getVotersCount()) ? Optional.of(current) : Optional.empty();
        }
        current =
                Stream.concat(
                                Stream.of(original.variant()),
                                voters.stream()
                                        .map(ProbeReply::getEtcdLog)
                                        .filter(EtcdLogSummary::hasVariant)
                                        .map(EtcdLogSummary::getVariant))
                        .map(variant -> new Converted(original.origin().with(variant), variant))
                        .filter(offered -> offered.origin().name().equals(best))
                        .findFirst()
                        .orElse(current);
        return Optional.empty();
    }

    /// Returns what this member reports to the others.
    EtcdLogSummary summary() {
        EtcdLogSummary.Builder summary =
                log.toBuilder().setConverted(current.origin().name()).setAdopted(isAdopted());
        return (offers ? summary.setVariant(current.variant()) : summary).build();
    }

    private boolean isAdopted() {
        return !current.origin().equals(original.origin());
    }

    private boolean isConverting(ProbeReply reply) {
        return originOf(reply).isEmpty()
                && EtcdLogs.holds(reply.getEtcdLog(), original.origin().end());
    }

    private Optional<Copy> copyOf(ProbeReply reply) {
        Hold open = reply.getEtcdLog().getAdopted() ? Hold.ADOPTED : Hold.OWN;
        return originOf(reply)
                .filter(original.origin()::hasSameData)
                .map(it -> new Copy(it.name(), reply.hasEtcdLog() ? open : Hold.FINAL));
    }
}
