package io.lattice.gateway.maintenance;

import io.grpc.Context;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import io.lattice.gateway.admission.RefusableListener;
import io.lattice.gateway.admission.Tenant;
import io.lattice.gateway.admission.TenantAdmission;
import io.lattice.gateway.rpc.MemberIds;
import io.lattice.proto.etcdserverpb.AlarmRequest;
import io.lattice.proto.etcdserverpb.AlarmType;
import io.lattice.raft.GroupHandle;
import java.util.List;

/// A gRPC interceptor that keeps `etcdctl alarm disarm` from clearing the CORRUPT alarm of a member that is still
/// in the group. That command clears all alarms, and is a routine step after NOSPACE.
///
/// A member may keep its ID when its data is replaced, so the ID does not always prove that it still differs.
/// `lattice tenant disarm --corrupt`, which is recognized by its metadata, therefore passes. So does any
/// request to a group's only member, which nobody can replace. Thread-safe.
public record DisarmGuard(GroupHandle group) implements ServerInterceptor {
    @Override
    public <Q, A> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
        ServerCall.Listener<Q> service = next.startCall(call, headers);
        if ("true".equals(headers.get(TenantAdmission.MAINTENANCE))) {
            return service;
        }
        String tenant = Tenant.current().name();
        return new RefusableListener<>(service, Context.current()) {
            @Override
            public void onMessage(Q message) {
                if (message instanceof AlarmRequest request && clearsTooEarly(request)) {
                    refuse();
                    call.close(refusal(tenant), new Metadata());
                } else {
                    super.onMessage(message);
                }
            }
        };
    }

    /// The ID 0 means that no majority of the members has the same data.
    private boolean clearsTooEarly(AlarmRequest request) {
        if (request.getAction() != AlarmRequest.AlarmAction.DEACTIVATE
                || request.getAlarm() != AlarmType.CORRUPT) {
            return false;
        }
        List<Long> members =
                group.members().stream()
                        .map(member -> MemberIds.of(group, member.raftId()))
                        .toList();
        return members.size() > 1
                && (request.getMemberID() == 0 || members.contains(request.getMemberID()));
    }

    private static Status refusal(String tenant) {
        return Status.FAILED_PRECONDITION.withDescription(
                "lattice: the CORRUPT alarm stays active, because the member whose data differs is still in the cluster. Replace its data first (see LatticeMemberCorrupt in docs/troubleshooting.md), and then run `lattice tenant disarm %s --corrupt`."
                        .formatted(tenant));
    }
}
