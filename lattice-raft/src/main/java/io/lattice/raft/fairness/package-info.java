/// Orders waiting work fairly, between tenants and between the clients of each tenant. It has no
/// threads and no locks of its own.
@NullMarked
package io.lattice.raft.fairness;

import org.jspecify.annotations.NullMarked;
