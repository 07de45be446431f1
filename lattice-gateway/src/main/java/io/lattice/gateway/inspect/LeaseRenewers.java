package io.lattice.gateway.inspect;

import com.google.common.base.Strings;
import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.lattice.gateway.admission.Tenant;
import io.lattice.gateway.security.ClientName;
import io.lattice.gateway.wire.ClientAddresses;
import io.lattice.proto.etcdserverpb.LeaseGrpc;
import io.lattice.proto.etcdserverpb.LeaseKeepAliveResponse;
import io.lattice.proto.inspect.LeaseRenewer;
import io.lattice.proto.inspect.WatchersRequest;
import io.lattice.proto.inspect.WatchersResponse;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.SequencedSet;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/// Knows which client renews which lease, and so who holds a lock. The store does not record that,
/// so this interceptor follows the open keepalive streams of the client port. A relayed stream is
/// listed where it came in. Thread-safe.
public final class LeaseRenewers implements ServerInterceptor {
    /// A stream forgets the leases that it has not renewed for the longest time.
    private static final int LEASES_MAX = 16;

    private static final int LISTED_MAX = 1_000;

    private final Set<Renewing<?, ?>> streams = ConcurrentHashMap.newKeySet();

    @Override
    public <Q, A> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
        String method = call.getMethodDescriptor().getFullMethodName();
        if (!method.equals(LeaseGrpc.getLeaseKeepAliveMethod().getFullMethodName())) {
            return next.startCall(call, headers);
        }
        Renewing<Q, A> stream = new Renewing<>(call);
        ServerCall.Listener<Q> listener = next.startCall(stream, headers);
        streams.add(stream);
        return new SimpleForwardingServerCallListener<>(listener) {
            @Override
            public void onCancel() {
                streams.remove(stream);
                super.onCancel();
            }

            @Override
            public void onComplete() {
                streams.remove(stream);
                super.onComplete();
            }
        };
    }

    /// Returns a response with the tenant's clients that renew the leases of the request.
    WatchersResponse addTo(WatchersResponse response, Tenant tenant, WatchersRequest request) {
        Set<Long> wanted = new HashSet<>(request.getLeasesList());
        if (wanted.isEmpty()) {
            return response;
        }
        return response.toBuilder()
                .addAllRenewers(
                        streams.stream()
                                .filter(stream -> stream.tenant.equals(tenant.name()))
                                .flatMap(stream -> stream.describe(wanted).stream())
                                .limit(LISTED_MAX)
                                .toList())
                .build();
    }

    /// Notes the renewals that have succeeded.
    private static final class Renewing<Q, A> extends SimpleForwardingServerCall<Q, A> {
        private final String tenant = Tenant.current().name();

        // Guarded by this.
        private final SequencedSet<Long> leases = new LinkedHashSet<>();

        Renewing(ServerCall<Q, A> call) {
            super(call);
        }

        @Override
        public void sendMessage(A message) {
            if (message instanceof LeaseKeepAliveResponse renewed && renewed.getTTL() > 0) {
                note(renewed.getID());
            }
            super.sendMessage(message);
        }

        private synchronized void note(long lease) {
            leases.addLast(lease);
            if (leases.size() > LEASES_MAX) {
                leases.removeFirst();
            }
        }

        synchronized List<LeaseRenewer> describe(Set<Long> wanted) {
            return leases.stream().filter(wanted::contains).map(this::renewerOf).toList();
        }

        private LeaseRenewer renewerOf(long lease) {
            return LeaseRenewer.newBuilder()
                    .setLease(lease)
                    .setClient(Strings.nullToEmpty(getAttributes().get(ClientName.COMMON)))
                    .setAddress(ClientAddresses.of(getAttributes()))
                    .build();
        }
    }
}
