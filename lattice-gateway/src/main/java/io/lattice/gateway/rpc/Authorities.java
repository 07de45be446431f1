package io.lattice.gateway.rpc;

import io.lattice.raft.GroupHandle;

/// Chooses the [Authority] for each call and each keepalive of one Raft group's tenants. Thread-safe.
public final class Authorities {
    private final GroupHandle group;
    private final Authority own;
    private final Authority followed;

    /// Creates the choice.
    ///
    /// @param followed the authority of the tenants that follow an etcd
    public Authorities(GroupHandle group, WritePacer writes, Authority followed) {
        this.group = group;
        this.own = new OwnLog(group, writes);
        this.followed = followed;
    }

    /// Returns what decides a keyspace's calls at present.
    public Authority of(int keyspace) {
        return group.keyspace(keyspace).isAdopting() ? followed : own;
    }
}
