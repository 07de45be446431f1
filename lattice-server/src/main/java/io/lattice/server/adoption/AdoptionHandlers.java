package io.lattice.server.adoption;

import io.grpc.CallOptions;
import io.grpc.Deadline;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.lattice.cp.manifest.Manifest;
import io.lattice.cp.manifest.ManifestSource;
import io.lattice.gateway.admission.Tenant;
import io.lattice.gateway.groups.Blocking;
import io.lattice.gateway.groups.GroupCalls;
import io.lattice.gateway.groups.GroupHandlers;
import io.lattice.gateway.groups.GroupsService;
import io.lattice.proto.admin.AdoptionStatus;
import io.lattice.proto.admin.CancelAdoptionRequest;
import io.lattice.proto.admin.FinishAdoptionRequest;
import io.lattice.proto.admin.StartAdoptionRequest;
import io.lattice.proto.admin.SwitchAdoptionRequest;
import io.lattice.proto.command.AdoptionStep;
import io.lattice.proto.etcdserverpb.StatusResponse;
import io.lattice.proto.peer.CheckSourceReply;
import io.lattice.proto.peer.GroupsGrpc;
import io.lattice.proto.store.Adoption;
import io.lattice.proto.store.BackupMark;
import io.lattice.proto.store.HashComparison;
import io.lattice.proto.store.SwitchAttempt;
import io.lattice.server.admin.HostedTenant;
import io.lattice.server.admin.TenantDirectory;
import io.lattice.statemachine.keyspace.FeatureLevel;
import io.lattice.statemachine.keyspace.Keyspace;
import java.io.IOException;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;

/// Serves the administrators' calls about adoptions, for the tenants that this node hosts. Thread-safe.
public record AdoptionHandlers(
        TenantDirectory directory,
        GroupCalls groups,
        ManifestSource manifests,
        AdoptionResources resources) {

    private static final Duration CHECK_TIMEOUT = Duration.ofSeconds(15);
    private static final Duration SAVE_TIMEOUT = Duration.ofSeconds(7);
    private static final Duration SAVE_POLL_PAUSE = Duration.ofMillis(50);

    /// A store can take this multiple of the bytes that etcd uses.
    private static final int DISK_FACTOR = 3;

    /// Adds the handlers to the service.
    public void addTo(GroupsService service) {
        service.handle(GroupsGrpc.getStartAdoptionMethod(), this::start);
        service.handle(
                GroupsGrpc.getDescribeAdoptionMethod(),
                (request, deadline) -> status(current(request.getTenant(), deadline)));
        service.handle(GroupsGrpc.getCancelAdoptionMethod(), this::cancel);
        service.handle(GroupsGrpc.getSwitchAdoptionMethod(), this::requestSwitch);
        service.handle(GroupsGrpc.getFinishAdoptionMethod(), this::finish);
        service.handle(GroupsGrpc.getCheckSourceMethod(), (request, _) -> check(request));
    }

    private HostedTenant current(String name, Deadline deadline) throws InterruptedException {
        HostedTenant tenant = directory.hosted(name);
        Blocking.catchUp(tenant.group(), deadline);
        return tenant;
    }

    private static AdoptionStatus status(HostedTenant tenant) {
        Keyspace state = tenant.state();
        return AdoptionVerdict.of(tenant.tenant().name(), state).toBuilder()
                .setStoredBytes(tenant.group().store().keyspaceBytes(state.id(), true))
                .build();
    }

    private AdoptionStatus start(StartAdoptionRequest request, Deadline deadline)
            throws InterruptedException {
        HostedTenant tenant = current(request.getTenant(), deadline);
        Keyspace state = tenant.state();
        if (state.isAdopting()) {
            return repeatedStart(request, status(tenant));
        }
        GroupHandlers.requireLevel(
                tenant.tenant().group(), tenant.group().featureLevel(), FeatureLevel.ADOPTIONS);
        if (state.isArriving() || !state.isUnused() || state.hasSwitched()) {
            throw refusal(
                    "found the tenant %s, which has or had data; allowed one that was never used"
                            .formatted(request.getTenant()));
        }
        Adoption.Builder adoption =
                Adoption.newBuilder()
                        .setId(new SecureRandom().nextLong())
                        .setSource(request.getSource())
                        .setClusterId(checkOnAllVoters(tenant, request))
                        .setLife(resources.life().id())
                        .setStartedSecond(Instant.now().getEpochSecond());
        var _ =
                AdoptedTenant.of(tenant.tenant(), tenant.group(), adoption.getId())
                        .apply(AdoptionStep.newBuilder().setBegin(adoption));
        return status(tenant);
    }

    private static AdoptionStatus repeatedStart(
            StartAdoptionRequest request, AdoptionStatus status) {
        Adoption known = status.getAdoption();
        if (known.getCancelled() || !known.getSource().equals(request.getSource())) {
            throw refusal(
                    "found the tenant %s with a copy of the source %s; allowed an unused one, which `lattice adopt cancel` leaves"
                            .formatted(status.getTenant(), known.getSource()));
        }
        if (known.getReport().getStopped()) {
            throw refusal(
                    status.getProblem()
                            + ". Start in another tenant, or run `lattice adopt cancel` first");
        }
        return status;
    }

    /// Returns etcd's cluster ID if every node that may become the leader can follow it.
    private long checkOnAllVoters(HostedTenant tenant, StartAdoptionRequest request)
            throws InterruptedException {
        List<Manifest.Replica> voters =
                Objects.requireNonNull(manifests.current().groups().get(tenant.tenant().group()))
                        .voters();
        Map<Manifest.Replica, CheckSourceReply> replies =
                groups.callAll(
                        voters,
                        GroupsGrpc.getCheckSourceMethod(),
                        request,
                        CallOptions.DEFAULT
                                .withWaitForReady()
                                .withDeadline(Blocking.deadline(CHECK_TIMEOUT)));
        Set<Long> clusterIds = new HashSet<>();
        for (Manifest.Replica voter : voters) {
            CheckSourceReply reply = replies.get(voter);
            if (reply == null) {
                throw refusal(
                        "node %s does not respond, and every voter of the tenant's group must check the source"
                                .formatted(voter.nodeId()));
            }
            if (!reply.getProblem().isEmpty()) {
                throw refusal(
                        "node %s cannot follow the source: %s"
                                .formatted(voter.nodeId(), reply.getProblem()));
            }
            clusterIds.add(reply.getClusterId());
        }
        if (clusterIds.size() != 1) {
            throw refusal(
                    "found %d etcd clusters under this name on the nodes; allowed one"
                            .formatted(clusterIds.size()));
        }
        return clusterIds.iterator().next();
    }

    private CheckSourceReply check(StartAdoptionRequest request) throws InterruptedException {
        try (SourceCluster source =
                resources.connect(Adoption.newBuilder().setSource(request.getSource()).build())) {
            List<SourceCluster.Survey> all = source.survey();
            SourceCluster.Survey first = all.getFirst();
            for (SourceCluster.Survey found : all) {
                if (!found.problem().isEmpty()) {
                    throw new SourceException(found.problem());
                }
                if (found.clusterId() != first.clusterId()) {
                    throw new SourceException(
                            "found %s and %s in different clusters; allowed members of one"
                                    .formatted(
                                            first.member().endpoint(), found.member().endpoint()));
                }
            }
            requireFit(
                    directory.hosted(request.getTenant()).tenant(), first.member(), first.status());
            return CheckSourceReply.newBuilder().setClusterId(first.clusterId()).build();
        } catch (IOException | StatusRuntimeException e) {
            return CheckSourceReply.newBuilder().setProblem(SourceException.describe(e)).build();
        }
    }

    private void requireFit(Tenant tenant, SourceMember member, StatusResponse status)
            throws SourceException {
        String alarms = SourceCluster.alarms(status);
        if (!alarms.isEmpty()) {
            throw new SourceException("found the alarm %s in etcd; allowed none".formatted(alarms));
        }
        member.requireRoot();
        long quota = tenant.quota().storedBytes();
        if (quota > 0 && status.getDbSizeInUse() > quota) {
            throw new SourceException(
                    "found %d bytes in use in etcd; allowed %d, the quota of tenant %s"
                            .formatted(status.getDbSizeInUse(), quota, tenant.name()));
        }
        resources
                .scratch()
                .requireFreeBytes(status.getDbSize() + DISK_FACTOR * status.getDbSizeInUse());
        resources.requireRoomForLeases(tenant.keyspace(), member.leases().size());
    }

    private AdoptionStatus cancel(CancelAdoptionRequest request, Deadline deadline)
            throws InterruptedException {
        HostedTenant tenant = current(request.getTenant(), deadline);
        Keyspace state = tenant.state();
        Adoption adoption = state.residence().getAdoption();
        if (state.hasSwitched() || (state.isSwitching() && !adoption.getReport().getStopped())) {
            throw refusal(
                    "found the tenant %s, which %s; allowed one that only follows etcd"
                            .formatted(
                                    request.getTenant(),
                                    state.hasSwitched() ? "has switched" : "is switching"));
        }
        if (state.isFollowing() && !request.getForce()) {
            if (AdoptionVerdict.hasClients(adoption)) {
                throw refusal(
                        "nothing was changed: clients have written through Lattice in the last %d s, and would find an empty store. Point them back to etcd, or add --force"
                                .formatted(AdoptionVerdict.RELAYED_SECONDS));
            }
            if (adoption.getAbortedFencesCount() > 0) {
                withSource(
                        adoption,
                        "the fence of an aborted switch may remain",
                        member -> SourceFence.liftAborted(member, adoption));
            }
            requireSaved(tenant, deadline);
        }
        if (tenant.state().isAdopting()) {
            var _ = AdoptedTenant.of(tenant.tenant(), tenant.group(), request.getId()).cancelSome();
        }
        return status(tenant);
    }

    private AdoptionStatus requestSwitch(SwitchAdoptionRequest request, Deadline deadline)
            throws InterruptedException {
        if (request.getFence() == 0) {
            throw Status.INVALID_ARGUMENT
                    .withDescription("lattice: found the fence 0; allowed any other number")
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
                    "found the tenant %s, which follows no etcd; allowed one that does"
                            .formatted(request.getTenant()));
        }
        if (!status.getVerified()) {
            throw refusal(
                    "nothing was changed: "
                            + (status.getProblem().isEmpty()
                                    ? "the copy is waiting for " + status.getWaitingFor()
                                    : status.getProblem()));
        }
        if (!status.getSwitchable() && !request.getForce()) {
            throw refusal(
                    "nothing was changed: %s. If you know that no client uses etcd directly, add --force"
                            .formatted(status.getBypass()));
        }
        AdoptedTenant.of(tenant.tenant(), tenant.group(), adoption.getId())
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
        if (!status.hasAdoption()) {
            return status;
        }
        if (status.getState() != AdoptionStatus.State.SWITCHED) {
            throw refusal(
                    "found the tenant %s before its switch; allowed one after `lattice adopt switch`"
                            .formatted(request.getTenant()));
        }
        if (!request.getForce()) {
            if (!status.getWaitingFor().isEmpty()) {
                return status;
            }
            HashComparison last = adoption.getReport().getComparison();
            if (last.getOwnHash() != last.getSourceHash()) {
                throw refusal(
                        "nothing was changed: %s. To forget etcd anyway, add --force"
                                .formatted(status.getProblem()));
            }
            withSource(
                    adoption,
                    "the last check of etcd has failed",
                    member -> {
                        SourceFence.requireUnchanged(member, adoption.getAttempt());
                        SourceFence.raise(member, adoption.getAttempt().getFence());
                    });
        }
        var _ =
                AdoptedTenant.of(tenant.tenant(), tenant.group(), adoption.getId())
                        .apply(
                                AdoptionStep.newBuilder()
                                        .setFinish(AdoptionStep.Finish.getDefaultInstance()));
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
            work.run(source.choose(adoption.getClusterId(), ""));
        } catch (IOException | StatusRuntimeException e) {
            throw refusal(
                    "nothing was changed, because %s: %s. To go on anyway, add --force"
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
                        "nothing was changed: the backup lacks the copy's revision %d. See `lattice backup status` and try again, or add --force"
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

    private static StatusRuntimeException refusal(String text) {
        return Status.FAILED_PRECONDITION.withDescription("lattice: " + text).asRuntimeException();
    }
}
