package io.lattice.gateway.admission;

import java.util.LinkedHashSet;
import java.util.List;
import java.util.SequencedSet;

/// Remembers the last clients that this node has seen, so that an operator can name one that opens
/// a connection for each call. At the bound, it forgets the oldest. Thread-safe.
final class RecentClients {
    private static final int CLIENTS_MAX = 1_000;

    private final SequencedSet<ClientId> clients = new LinkedHashSet<>();

    synchronized void add(ClientId client) {
        clients.addLast(client);
        if (clients.size() > CLIENTS_MAX) {
            clients.removeFirst();
        }
    }

    synchronized List<ClientId> all() {
        return List.copyOf(clients);
    }
}
