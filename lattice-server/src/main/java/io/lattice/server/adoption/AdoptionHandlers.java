package io.lattice.server.adoption;

import io.grpc.Deadline;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.lattice.gateway.groups.Blocking;
import io.lattice.gateway.groups.GroupsService;
import io.lattice.proto.admin.AdoptionStatus;
import io.lattice.proto.admin.CancelAdoptionRequest;
import io.lattice.proto.admin.FinishAdoptionRequest;
import io.lattice.proto.admin.SwitchAdoptionRequest;
import io.lattice.proto.command.AdoptionStep;
import io.lattice.proto.peer.GroupsGrpc;
import io.lattice.proto.peer.MarkSourceRequest;
import io.lattice.proto.peer.SourceMark;
import io.lattice.proto.store.Adoption;
import io.lattice.proto.store.BackupMark;
import io.lattice.proto.store.HashComparison;
import io.lattice.proto.store.SwitchAttempt;
import io.lattice.server.admin.HostedTenant;
import io.lattice.server.admin.TenantDirectory;
import io.lattice.statemachine.keyspace.Keyspace;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Set;

/// Serves the administrators' calls about adoptions, for the tenants that this node hosts. Thread-safe.
public record AdoptionHandlers(TenantDirectory directory, AdoptionResources resources) {

    private static final Duration SAVE_TIMEOUT = Duration.ofSeconds(7);
    private static final Duration SAVE_POLL_PAUSE = Duration.ofMillis(50);

    /// Adds the handlers to the service.
    public void addTo(GroupsService service) {
        AdoptionStart starts = new AdoptionStart(directory, resources);
        service.handle(
                GroupsGrpc.getStartAdoptionMethod(),
                (request, deadline) -> {
                    HostedTenant tenant = current(request.getTenant(), deadline);
                    if (request.getCheckOnly()) {
                        List<String> findings = starts.preview(tenant, request);
                        return status(tenant).toBuilder().addAllFindings(findings).build();
                    }
                    starts.start(tenant, request);
                    return status(tenant);
                });
        service.handle(
                GroupsGrpc.getDescribeAdoptionMethod(),
                (request, deadline) -> status(current(request.getTenant(), deadline)));
        service.handle(GroupsGrpc.getCancelAdoptionMethod(), this::cancel);
        service.handle(GroupsGrpc.getSwitchAdoptionMethod(), this::requestSwitch);
        service.handle(GroupsGrpc.getFinishAdoptionMethod(), this::finish);
        service.handle(GroupsGrpc.getCheckSourceMethod(), (request, _) -> starts.check(request));
        service.handle(GroupsGrpc.getMarkSourceMethod(), (request, _) -> mark(request));
    }

    private SourceMark mark(MarkSourceRequest request) {
        return resources
                .links()
                .find(request.getAdoption())
                .flatMap(link -> link.proven().mark(request.getLineage()))
                .orElseThrow(() ->
                        refusal("this node has no verified connection to etcd that responds"));
    }

    private HostedTenant current(String name, Deadline deadline) throws InterruptedException {
        HostedTenant tenant = directory.hosted(name);
        Blocking.catchUp(tenant.group(), deadline);
        return tenant;
    }

    private AdoptionStatus status(HostedTenant tenant) {
        Keyspace state = tenant.state();
        AdoptionStatus.Builder status =
                AdoptionVerdict.of(tenant.tenant().name(), state).toBuilder()
                        .setStoredBytes(tenant.group().store().keyspaceBytes(state.id(), true));
        if (status.hasAdoption()) {
            status.getAdoptionBuilder()
                    .setReadOnly(resources.clients().isReadOnly(status.getAdoption()))
                    .setCredentials(resources.clients().credentials(status.getAdoption()));
        }
        return status.build();
    }

    private AdoptionStatus cancel(CancelAdoptionRequest request, Deadline deadline)
            throws InterruptedException {
        HostedTenant tenant = current(request.getTenant(), deadline);
        Keyspace state = tenant.state();
        Adoption adoption = state.residence().getAdoption();
        if (state.hasSwitched() || (state.isSwitching() && !adoption.getReport().getStopped())) {
            throw refusal(
                    "cannot cancel the adoption: tenant %s %s"
                            .formatted(
                                    request.getTenant(),
                                    state.hasSwitched()
                                            ? "has already switched from etcd to Lattice. To complete the adoption, run `lattice adopt finish`."
                                            : "is switching from etcd to Lattice. Check the result with `lattice adopt status`."));
        }
        if (state.isFollowing() && !request.getForce()) {
            if (AdoptionVerdict.hasClients(adoption)) {
                throw refusal(
                        "nothing was changed: clients have used the copy of etcd in the last %d s, and cancelling would delete it. Point them back to etcd first, or add --force."
                                .formatted(AdoptionVerdict.RELAYED_SECONDS));
            }
            if (adoption.getAbortedFencesCount() > 0) {
                withSource(
                        adoption,
                        "etcd may still have the CORRUPT alarm with which an aborted switch stopped its writes",
                        member -> SourceFence.liftAborted(member, adoption));
            }
            requireSaved(tenant, deadline);
        }
        if (tenant.state().isAdopting()) {
            var _ = AdoptedTenant.of(tenant, request.getId()).cancelSome();
        }
        return status(tenant);
    }

    private AdoptionStatus requestSwitch(SwitchAdoptionRequest request, Deadline deadline)
            throws InterruptedException {
        if (request.getFence() == 0) {
            throw Status.INVALID_ARGUMENT
                    .withDescription(
                            "lattice: invalid value 0 for fence: expected any other number")
                    .asRuntimeException();
        }
        HostedTenant tenant = current(request.getTenant(), deadline);
        AdoptionStatus status = status(tenant);
        Adoption adoption = status.getAdoption();
        if (status.getState() == AdoptionStatus.State.SWITCHING
                || status.getState() == AdoptionStatus.State.SWITCHED
                || adoption.getAttempt().getFence() == request.getFence()) {
            return status;
        }
        if (status.getState() == AdoptionStatus.State.NONE
                || status.getState() == AdoptionStatus.State.CANCELLING) {
            throw refusal(
                    "cannot switch: tenant %s is not following an etcd cluster. Run `lattice adopt start` first."
                            .formatted(request.getTenant()));
        }
        try {
            resources.clients().requireRestricted(request.getTenant(), adoption);
        } catch (SourceException e) {
            throw refusal("nothing was changed: " + SourceException.describe(e));
        }
        if (!status.getVerified()) {
            throw refusal(
                    "nothing was changed: "
                            + (status.getProblem().isEmpty()
                                    ? "the copy of etcd is not verified yet, and is waiting for "
                                            + status.getWaitingFor()
                                            + ". Try again when `lattice adopt status` shows the copy as verified."
                                    : status.getProblem()));
        }
        if (!status.getSwitchable() && !request.getForce()) {
            throw refusal(
                    "nothing was changed: %s. If you know that no client uses etcd directly, add --force."
                            .formatted(status.getBypass()));
        }
        AdoptedTenant.of(tenant, adoption.getId())
                .advance(
                        SwitchAttempt.newBuilder()
                                .setFence(request.getFence())
                                .setForce(request.getForce()),
                        SwitchAttempt.Stage.REQUESTED);
        return status(tenant);
    }

    private AdoptionStatus finish(FinishAdoptionRequest request, Deadline deadline)
            throws InterruptedException {
        HostedTenant tenant = current(request.getTenant(), deadline);
        AdoptionStatus status = status(tenant);
        Adoption adoption = status.getAdoption();
        if (status.getClosed()) {
            return forget(tenant, adoption);
        }
        if (!status.hasAdoption()) {
            return status;
        }
        if (status.getState() != AdoptionStatus.State.SWITCHED) {
            throw refusal(
                    "cannot finish the adoption: tenant %s has not switched from etcd yet. Run `lattice adopt switch` first."
                            .formatted(request.getTenant()));
        }
        if (!request.getForce()) {
            if (!status.getWaitingFor().isEmpty()) {
                return status;
            }
            HashComparison last = adoption.getReport().getComparison();
            if (last.getOwnHash() != last.getSourceHash()) {
                throw refusal(
                        "nothing was changed: %s. To finish the adoption anyway, add --force."
                                .formatted(status.getProblem()));
            }
            withSource(
                    adoption,
                    "the final check of etcd failed",
                    member -> {
                        SourceFence.requireUnchanged(member, adoption.getAttempt());
                        SourceFence.seal(member, adoption.getAttempt());
                    });
        }
        return forget(tenant, adoption);
    }

    private AdoptionStatus forget(HostedTenant tenant, Adoption adoption)
            throws InterruptedException {
        AdoptionStep.Builder step =
                AdoptionStep.newBuilder().setFinish(AdoptionStep.Finish.getDefaultInstance());
        var _ = AdoptedTenant.of(tenant, adoption.getId()).apply(step);
        return status(tenant);
    }

    private interface SourceWork {
        void run(SourceMember member) throws IOException;
    }

    /// Does some work in the adoption's etcd, and refuses the call if that fails. A copy of the cluster leaves it out.
    private void withSource(Adoption adoption, String consequence, SourceWork work)
            throws InterruptedException {
        if (!resources.owns(adoption)) {
            return;
        }
        try (SourceCluster source = resources.connect(adoption)) {
            work.run(source.choose(adoption.getClusterId(), "", Set.of()));
        } catch (IOException | StatusRuntimeException e) {
            throw refusal(
                    "nothing was changed, because %s: %s. To continue anyway, add --force."
                            .formatted(consequence, SourceException.describe(e)));
        }
    }

    /// Waits until a tenant that has a backup has saved its present revision.
    private static void requireSaved(HostedTenant tenant, Deadline deadline)
            throws InterruptedException {
        long revision = tenant.state().revision();
        if (isSaved(tenant, revision)) {
            return;
        }
        var _ =
                Blocking.await(
                        tenant.changeMark(mark -> mark.setRequests(mark.getRequests() + 1)),
                        deadline);
        Deadline patience = Blocking.deadline(SAVE_TIMEOUT);
        while (!isSaved(tenant, revision)) {
            if (patience.isExpired()) {
                throw refusal(
                        "nothing was changed: the copy of etcd is not backed up to its current revision %d yet. Check `lattice backup status` and try again, or add --force."
                                .formatted(revision));
            }
            Thread.sleep(SAVE_POLL_PAUSE);
        }
    }

    private static boolean isSaved(HostedTenant tenant, long revision) {
        BackupMark mark = tenant.state().backup();
        return mark.getTimeline().isEmpty()
                || (HostedTenant.isRestorable(mark) && mark.getRevision() >= revision);
    }

    static StatusRuntimeException refusal(String text) {
        return Status.FAILED_PRECONDITION
                .withDescription("lattice: " + SourceException.punctuated(text))
                .asRuntimeException();
    }
}
