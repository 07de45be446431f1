package io.lattice.server.adoption;

import io.lattice.proto.store.Adoption;
import io.lattice.statemachine.txn.Refusal;
import io.lattice.statemachine.txn.RefusalException;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;

/// The links of all groups on a node, by the ID of their adoption. [GroupAdoptions] owns them. Thread-safe.
public final class SourceLinks {
    private final Map<Long, SourceLink> links = new ConcurrentHashMap<>();

    void add(long adoption, SourceLink link) {
        links.put(adoption, link);
    }

    void remove(SourceLink link) {
        links.values().remove(link);
    }

    Optional<SourceLink> find(long adoption) {
        return Optional.ofNullable(links.get(adoption));
    }

    /// Returns the link of an adoption, or holds the call until that is open.
    SourceLink require(Adoption adoption) {
        return find(adoption.getId()).orElseThrow(() -> new RefusalException(Refusal.FENCED));
    }
}
