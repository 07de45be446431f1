package io.lattice.server.adoption;

import io.grpc.CallOptions;
import io.grpc.StatusRuntimeException;
import io.lattice.cp.manifest.Manifest;
import io.lattice.gateway.admission.Tenant;
import io.lattice.gateway.groups.Blocking;
import io.lattice.gateway.groups.GroupHandlers;
import io.lattice.proto.admin.AdoptionStatus;
import io.lattice.proto.admin.StartAdoptionRequest;
import io.lattice.proto.command.AdoptionStep;
import io.lattice.proto.etcdserverpb.StatusResponse;
import io.lattice.proto.peer.CheckSourceReply;
import io.lattice.proto.peer.GroupsGrpc;
import io.lattice.proto.store.Adoption;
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
import java.util.Set;

/// Begins an adoption once every voter of the tenant's group has found that it can follow the source. Thread-safe.
record AdoptionStart(TenantDirectory directory, AdoptionResources resources) {

    private static final Duration CHECK_TIMEOUT = Duration.ofSeconds(15);

    /// A store can take this multiple of the bytes that etcd uses.
    private static final int DISK_FACTOR = 3;

    /// Begins the adoption, unless the tenant already follows that source.
    void start(HostedTenant tenant, StartAdoptionRequest request) throws InterruptedException {
        Keyspace state = tenant.state();
        if (state.isAdopting()) {
            requireRepetition(request, AdoptionVerdict.of(tenant.tenant().name(), state));
            return;
        }
        Adoption.Credentials credentials = resources.clients().credentials(of(request));
        // An older node would relay every client's writes.
        GroupHandlers.requireLevel(
                tenant.tenant().group(),
                tenant.group().featureLevel(),
                resources.clients().relaysWrites(request.getSource())
                                && credentials == Adoption.Credentials.NONE
                        ? FeatureLevel.ADOPTIONS
                        : FeatureLevel.READ_ONLY_COPIES);
        if (state.isArriving() || !state.isUnused() || state.hasSwitched()) {
            throw AdoptionHandlers.refusal(
                    "tenant %s has or had data, and etcd can only be copied into an unused tenant. Create one with `lattice tenant create`, and name it with --tenant."
                            .formatted(request.getTenant()));
        }
        Adoption.Builder adoption =
                Adoption.newBuilder()
                        .setId(new SecureRandom().nextLong())
                        .setSource(request.getSource())
                        .setReadOnly(true)
                        .setCredentials(credentials)
                        .setClusterId(checkOnAllVoters(tenant, request))
                        .setLife(resources.life().id())
                        .setStartedSecond(Instant.now().getEpochSecond());
        var _ =
                AdoptedTenant.of(tenant, adoption.getId())
                        .apply(AdoptionStep.newBuilder().setBegin(adoption));
    }

    private static void requireRepetition(StartAdoptionRequest request, AdoptionStatus status) {
        Adoption known = status.getAdoption();
        if (known.getCancelled() || !known.getSource().equals(request.getSource())) {
            throw AdoptionHandlers.refusal(
                    "tenant %s already has a copy of the etcd source %s. Use another tenant, or delete the copy first with `lattice adopt cancel`."
                            .formatted(status.getTenant(), known.getSource()));
        }
        if (known.getReport().getStopped()) {
            throw AdoptionHandlers.refusal(
                    status.getProblem()
                            + ". To follow etcd again, use another tenant, or run `lattice adopt cancel` first.");
        }
    }

    /// Returns etcd's cluster ID if every node that may become the leader can follow it.
    private long checkOnAllVoters(HostedTenant tenant, StartAdoptionRequest request)
            throws InterruptedException {
        List<Manifest.Replica> voters = resources.voters(tenant.tenant().group());
        Map<Manifest.Replica, CheckSourceReply> replies =
                resources
                        .groups()
                        .callAll(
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
                throw AdoptionHandlers.refusal(
                        "node %s does not respond, but every voting member of the tenant's group must check its connection to etcd. Try again when that node is running."
                                .formatted(voter.nodeId()));
            }
            if (!reply.getProblem().isEmpty()) {
                throw cannotFollow(voter.nodeId(), reply.getProblem());
            }
            clusterIds.add(reply.getClusterId());
        }
        if (clusterIds.size() != 1) {
            throw AdoptionHandlers.refusal(
                    "the nodes reach %d different etcd clusters under this source name. Give its [sources.NAME] section the endpoints of the same cluster on every node."
                            .formatted(clusterIds.size()));
        }
        return clusterIds.iterator().next();
    }

    /// Finds out whether this node could follow a source.
    CheckSourceReply check(StartAdoptionRequest request) throws InterruptedException {
        try (SourceCluster source = connect(request)) {
            long clusterId = survey(source, request).clusterId();
            return CheckSourceReply.newBuilder().setClusterId(clusterId).build();
        } catch (IOException | StatusRuntimeException e) {
            return CheckSourceReply.newBuilder().setProblem(SourceException.describe(e)).build();
        }
    }

    /// Returns what this node finds in a source, or nothing if the tenant cannot begin to follow one.
    List<String> preview(HostedTenant tenant, StartAdoptionRequest request)
            throws InterruptedException {
        if (tenant.state().isArriving() || !tenant.state().isUnused()) {
            return List.of();
        }
        try (SourceCluster source = connect(request)) {
            SourceCluster.Survey found = survey(source, request);
            return SourceFindings.of(source.access(), found, followers(found.clusterId()));
        } catch (IOException | StatusRuntimeException e) {
            throw cannotFollow(resources.nodeId(), SourceException.describe(e));
        }
    }

    /// Returns the tenants on this node that follow an etcd cluster.
    private List<String> followers(long clusterId) {
        return directory.hosted().stream()
                .filter(tenant -> follows(tenant.state(), clusterId))
                .map(tenant -> tenant.tenant().name())
                .toList();
    }

    private static boolean follows(Keyspace state, long clusterId) {
        Adoption adoption = state.residence().getAdoption();
        return state.isAdopting()
                && adoption.getClusterId() == clusterId
                && !adoption.getCancelled()
                && !adoption.getReport().getStopped();
    }

    private static StatusRuntimeException cannotFollow(String node, String problem) {
        return AdoptionHandlers.refusal(
                "node " + node + " cannot follow the source etcd: " + problem);
    }

    private SourceCluster connect(StartAdoptionRequest request) throws IOException {
        resources.clients().requireRestricted(request.getTenant(), of(request));
        return resources.connect(of(request));
    }

    private static Adoption of(StartAdoptionRequest request) {
        return Adoption.newBuilder().setSource(request.getSource()).build();
    }

    private SourceCluster.Survey survey(SourceCluster source, StartAdoptionRequest request)
            throws SourceException, InterruptedException {
        List<SourceCluster.Survey> all = source.survey(_ -> false);
        SourceCluster.Survey first = all.getFirst();
        for (SourceCluster.Survey found : all) {
            if (!found.problem().isEmpty()) {
                throw new SourceException(found.problem());
            }
            new MemberCheck(found.member()).requireNoProxy();
            if (found.clusterId() != first.clusterId()) {
                throw new SourceException(
                        "the endpoints %s and %s belong to different etcd clusters. List only the members of one cluster in the source's endpoints."
                                .formatted(first.member().endpoint(), found.member().endpoint()));
            }
        }
        requireFit(directory.hosted(request.getTenant()).tenant(), first.member(), first.status());
        return first;
    }

    private void requireFit(Tenant tenant, SourceMember member, StatusResponse status)
            throws SourceException {
        if (SourceFence.count(status) > 0) {
            throw new SourceException(
                    "etcd has the CORRUPT alarm. If an earlier `lattice adopt switch` has raised it, do not disarm it, because etcd would then accept writes beside the cluster that has replaced it. Otherwise repair etcd first.");
        }
        member.requireRoot();
        long quota = tenant.quota().storedBytes();
        if (quota > 0 && status.getDbSizeInUse() > quota) {
            throw new SourceException(
                    "etcd has %d bytes in use, which exceeds the storage quota of %d bytes of tenant %s. Raise the quota with `lattice tenant set NAME --stored-bytes SIZE`."
                            .formatted(status.getDbSizeInUse(), quota, tenant.name()));
        }
        resources
                .scratch()
                .requireFreeBytes(status.getDbSize() + DISK_FACTOR * status.getDbSizeInUse());
        resources.requireRoomForLeases(tenant.keyspace(), member.leases().size());
    }
}
