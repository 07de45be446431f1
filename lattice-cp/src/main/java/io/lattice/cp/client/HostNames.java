package io.lattice.cp.client;

import io.grpc.EquivalentAddressGroup;
import io.grpc.NameResolver;
import io.grpc.NameResolverProvider;
import io.grpc.Status;
import io.grpc.StatusOr;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.UnknownHostException;
import java.util.Arrays;
import java.util.List;
import java.util.ServiceLoader;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/// A gRPC name resolver provider that supports host names with underscores, which containers often
/// have. Java's URL rules do not accept such names, so gRPC rejects them. The provider applies to
/// all channels in the process, and delegates other names to gRPC's DNS resolver.
public final class HostNames extends NameResolverProvider {
    /// Higher than the priority of gRPC's own provider, which is 5.
    private static final int PRIORITY = 6;

    private static final String SCHEME = "dns";

    /// Holds gRPC's DNS provider. It is loaded when the first channel opens, because gRPC
    /// constructs the enclosing class while it is still discovering providers.
    private static final class Others {
        private static final NameResolverProvider DNS =
                ServiceLoader.load(NameResolverProvider.class).stream()
                        .filter(provider -> provider.type() != HostNames.class)
                        .map(ServiceLoader.Provider::get)
                        .filter(provider -> provider.getDefaultScheme().equals(SCHEME))
                        .findFirst()
                        .orElseThrow();
    }

    @Override
    protected boolean isAvailable() {
        return true;
    }

    @Override
    protected int priority() {
        return PRIORITY;
    }

    @Override
    public String getDefaultScheme() {
        return SCHEME;
    }

    @Override
    public @Nullable NameResolver newNameResolver(URI target, NameResolver.Args args) {
        String path = target.getPath();
        int colon = path == null ? -1 : path.lastIndexOf(':');
        return SCHEME.equals(target.getScheme()) && colon > 0 && path.indexOf('_') > 0
                ? new Lookup(
                        path.substring(1, colon), Integer.parseInt(path.substring(colon + 1)), args)
                : Others.DNS.newNameResolver(target, args);
    }

    /// Resolves one host name. Its state is confined to gRPC's synchronization context, from which
    /// it is called.
    private static final class Lookup extends NameResolver {
        private final String host;
        private final int port;
        private final Args args;
        private @Nullable Listener2 listener;
        private boolean resolving;

        Lookup(String host, int port, Args args) {
            this.host = host;
            this.port = port;
            this.args = args;
        }

        @Override
        public String getServiceAuthority() {
            return host + ":" + port;
        }

        @Override
        public void start(Listener2 told) {
            listener = told;
            refresh();
        }

        @Override
        public void refresh() {
            if (resolving) {
                return;
            }
            resolving = true;
            Executor executor = args.getOffloadExecutor();
            if (executor == null) {
                tell(addresses());
            } else {
                executor.execute(() -> tell(addresses()));
            }
        }

        private StatusOr<List<EquivalentAddressGroup>> addresses() {
            try {
                return StatusOr.fromValue(
                        Arrays.stream(InetAddress.getAllByName(host))
                                .map(address -> new InetSocketAddress(address, port))
                                .map(EquivalentAddressGroup::new)
                                .toList());
            } catch (UnknownHostException e) {
                return StatusOr.fromStatus(
                        Status.UNAVAILABLE.withDescription("unknown host " + host).withCause(e));
            }
        }

        private void tell(StatusOr<List<EquivalentAddressGroup>> found) {
            args.getSynchronizationContext()
                    .execute(() -> {
                        resolving = false;
                        Listener2 told = listener;
                        if (told != null) {
                            told.onResult2(
                                    ResolutionResult.newBuilder()
                                            .setAddressesOrError(found)
                                            .build());
                        }
                    });
        }

        @Override
        public void shutdown() {
            args.getSynchronizationContext().execute(() -> listener = null);
        }
    }
}
