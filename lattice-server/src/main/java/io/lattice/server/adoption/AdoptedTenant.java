package io.lattice.server.adoption;

import io.lattice.gateway.admission.Route;
import io.lattice.gateway.admission.Tenant;
import io.lattice.gateway.groups.Blocking;
import io.lattice.proto.command.AdoptionStep;
import io.lattice.proto.command.Command;
import io.lattice.proto.store.Adoption;
import io.lattice.proto.store.Residence;
import io.lattice.proto.store.SwitchAttempt;
import io.lattice.raft.GroupReplica;
import io.lattice.server.admin.HostedTenant;
import io.lattice.statemachine.apply.StateStore;
import io.lattice.statemachine.keyspace.Keyspace;
import io.lattice.statemachine.txn.Refusal;
import io.lattice.statemachine.txn.RefusalException;
import java.time.Duration;
import java.util.function.BooleanSupplier;

/// One attempt to follow an etcd, as the leader of one term works on it. Thread-safe.
record AdoptedTenant(String name, GroupReplica group, Route route, long id, long term) {

    private static final Duration STEP_TIMEOUT = Duration.ofSeconds(30);

    static AdoptedTenant of(HostedTenant host, long id) {
        Tenant tenant = host.tenant();
        return new AdoptedTenant(
                tenant.name(), host.group(), tenant.route(), id, host.group().term());
    }

    int keyspace() {
        return route.keyspace();
    }

    Keyspace state() {
        return group.keyspace(keyspace());
    }

    Adoption adoption() {
        return state().residence().getAdoption();
    }

    SwitchAttempt attempt() {
        return adoption().getAttempt();
    }

    /// Returns the condition on which this thread's long read of a store has to stop.
    BooleanSupplier stopsReading(StateStore store) {
        return () -> Thread.currentThread().isInterrupted() || !group.isCurrent(store);
    }

    /// Proposes a step, and waits until this node has applied it.
    ///
    /// @throws RefusalException if the group refuses it
    Residence apply(AdoptionStep.Builder step) throws InterruptedException {
        Command command = route.command().setAdoptionStep(step.setId(id).setTerm(term)).build();
        return (Residence)
                Blocking.propose(group, command, Blocking.deadline(STEP_TIMEOUT)).response();
    }

    /// Takes an attempt to switch to another stage.
    ///
    /// @throws RefusalException if that stage does not follow the present one
    void advance(SwitchAttempt.Builder attempt, SwitchAttempt.Stage stage)
            throws InterruptedException {
        var _ = apply(AdoptionStep.newBuilder().setAttempt(attempt.setStage(stage)));
    }

    /// Aborts the attempt to switch, if one is pending.
    void abortSwitch(String failure) throws InterruptedException {
        Keyspace state = state();
        if (state.isSwitching()) {
            advance(
                    state.residence().getAdoption().getAttempt().toBuilder().setFailure(failure),
                    SwitchAttempt.Stage.ABORTED);
        }
    }

    /// Cancels the attempt, and deletes a part of the copy. Returns whether more is left.
    boolean cancelSome() throws InterruptedException {
        try {
            return apply(
                            AdoptionStep.newBuilder()
                                    .setCancel(AdoptionStep.Discard.getDefaultInstance()))
                    .hasAdoption();
        } catch (RefusalException e) {
            if (e.refusal() == Refusal.STALE_STEP) {
                return false;
            }
            throw e;
        }
    }
}
