package io.lattice.server.node;

import io.lattice.server.observability.EtcdLog;
import java.time.Duration;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/// Tracks which of the other members respond to this node, and logs the changes in etcd's words.
/// The observer's thread updates it, and any thread may read it.
final class PeerContacts {
    private final Map<String, Contact> contacts = new ConcurrentHashMap<>();

    /// Since when each silent member has not responded.
    private final Map<String, Long> lostNanos = new ConcurrentHashMap<>();

    /// The state of the contact with one member.
    ///
    /// @param losses how often the member has stopped responding
    record Contact(boolean active, long losses) {
        static final Contact NONE = new Contact(false, 0);
    }

    Contact of(String raftId) {
        return contacts.getOrDefault(raftId, Contact.NONE);
    }

    /// Returns for how long a member has not responded, or zero.
    Duration silence(String raftId) {
        Long lost = lostNanos.get(raftId);
        return lost == null ? Duration.ZERO : Duration.ofNanos(System.nanoTime() - lost);
    }

    /// Records whether a member has responded. The first contact counts only once this node is a
    /// confirmed member, because members also respond to a node that was removed while it was down.
    void update(HostedGroup group, String raftId, boolean responded, boolean isMember) {
        if (responded) {
            lostNanos.remove(raftId);
        } else {
            lostNanos.putIfAbsent(raftId, System.nanoTime());
        }
        Contact before = of(raftId);
        boolean first = !contacts.containsKey(raftId);
        if (responded == before.active() || (first && !isMember)) {
            return;
        }
        contacts.put(raftId, new Contact(responded, before.losses() + (responded ? 0 : 1)));
        String self = NodeObserver.memberId(group, group.raft().view().raftId());
        if (responded) {
            EtcdLog.connected(self, NodeObserver.memberId(group, raftId));
        } else {
            EtcdLog.disconnected(self, NodeObserver.memberId(group, raftId));
        }
    }

    /// Forgets all members except the given ones.
    void retain(Set<String> raftIds) {
        contacts.keySet().retainAll(raftIds);
        lostNanos.keySet().retainAll(raftIds);
    }
}
