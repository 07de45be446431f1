package io.lattice.gateway.admission;

import com.google.common.base.Ascii;
import io.grpc.Attributes;
import java.util.function.Supplier;

/// Identifies a client, as `lattice top --by client` shows it. A node shares its resources fairly
/// between clients. All connections with the same name from the same host are one client, so opening
/// more of them gains nothing.
///
/// @param name the common name of its certificate, or else its user, or else empty
/// @param host its address without the port, or `unix`
public record ClientId(String name, String host) {
    /// Stands for the node itself, when it works for no client.
    public static final ClientId NODE = new ClientId("", "");

    private static final int NAME_CHARS_MAX = 64;

    /// Shortens the name.
    public ClientId {
        name = shortened(name);
    }

    /// Returns the client at an address as [io.lattice.gateway.wire.ClientAddresses] prints it.
    public static ClientId at(String name, String address) {
        int colon = address.lastIndexOf(':');
        return new ClientId(name, colon < 0 ? address : address.substring(0, colon));
    }

    /// Returns the client whose call this thread is handling, or [#NODE]. Asynchronous work must
    /// capture it while the service method runs.
    public static ClientId current() {
        Admitted admitted = Admitted.ifAny();
        return admitted == null ? NODE : admitted.id();
    }

    /// Returns the client of a connection's latest call, or [#NODE] on a port that has no tenants.
    public static ClientId of(Attributes connection) {
        Supplier<ClientId> client = connection.get(TenantAdmission.CLIENT_OF);
        return client == null ? NODE : client.get();
    }

    /// Returns the part of a certificate's or a user's name that tells clients apart.
    public static String shortened(String name) {
        return Ascii.truncate(name, NAME_CHARS_MAX, "...");
    }

    /// Returns the number under which fair queues keep the client's work. It is the same on all nodes,
    /// and 0 for [#NODE]. Two clients that happen to have the same number get one share.
    public int number() {
        return 1_000_003 * name.hashCode() + host.hashCode();
    }

    /// Returns the text by which operators know the client.
    @Override
    public String toString() {
        return name.isEmpty() ? host : name + " at " + host;
    }
}
