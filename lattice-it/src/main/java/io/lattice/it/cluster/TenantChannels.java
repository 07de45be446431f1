package io.lattice.it.cluster;

import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.Metadata;
import io.grpc.stub.MetadataUtils;

/// Wraps gRPC channels so that every call carries the header that selects a Lattice tenant.
public final class TenantChannels {
    /// The header that selects the tenant of a call.
    public static final Metadata.Key<String> TENANT =
            Metadata.Key.of("lattice-tenant", Metadata.ASCII_STRING_MARSHALLER);

    private TenantChannels() {}

    /// Returns a channel to the node that adds the tenant header to every call.
    public static Channel of(TestCluster cluster, int node, String tenant) {
        return naming(cluster.client(node).channel(), tenant);
    }

    /// Wraps a channel so that it adds the tenant header to every call.
    public static Channel naming(Channel channel, String tenant) {
        Metadata metadata = new Metadata();
        metadata.put(TENANT, tenant);
        return ClientInterceptors.intercept(
                channel, MetadataUtils.newAttachHeadersInterceptor(metadata));
    }
}
