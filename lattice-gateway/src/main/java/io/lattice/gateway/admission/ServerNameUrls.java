package io.lattice.gateway.admission;

import com.google.common.base.Strings;
import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.lattice.proto.etcdserverpb.MemberListResponse;
import java.util.List;
import java.util.function.Supplier;

/// Puts the client's TLS server name into the client URLs of a member list, if that name has chosen
/// its tenant. A client that followed the nodes' own URLs would reach another tenant or none.
/// Thread-safe.
public final class ServerNameUrls implements ServerInterceptor {
    private final Supplier<Tenants> tenants;

    public ServerNameUrls(Supplier<Tenants> tenants) {
        this.tenants = tenants;
    }

    @Override
    public <Q, A> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
        Admitted admitted = Admitted.current();
        if (!admitted.dependsOnServerName(tenants.get())) {
            return next.startCall(call, headers);
        }
        String host = admitted.client().serverName();
        String authority = Strings.nullToEmpty(call.getAuthority());
        return next.startCall(
                new SimpleForwardingServerCall<>(call) {
                    @Override
                    @SuppressWarnings("unchecked") // The replacement has the type of the response.
                    public void sendMessage(A response) {
                        super.sendMessage(
                                response instanceof MemberListResponse list
                                        ? (A) renamed(list, host, authority)
                                        : response);
                    }
                },
                headers);
    }

    /// Uses the port that the client has dialled if that is known, because it may be a load balancer's.
    private static MemberListResponse renamed(
            MemberListResponse list, String host, String authority) {
        MemberListResponse.Builder renamed = list.toBuilder();
        for (var member : renamed.getMembersBuilderList()) {
            List<String> urls =
                    member.getClientURLsList().stream()
                            .filter(url -> url.startsWith("https://"))
                            .map(url ->
                                    authority.startsWith(host + ":")
                                            ? authority
                                            : host + url.substring(url.lastIndexOf(':')))
                            .map(address -> "https://" + address)
                            .distinct()
                            .toList();
            member.clearClientURLs().addAllClientURLs(urls);
        }
        return renamed.build();
    }
}
