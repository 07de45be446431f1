/// Value types that describe the replicated state: revisions, the counters of each keyspace (one
/// tenant's isolated set of keys), the member list, and the clock by which leases expire.
///
/// The values are immutable, and identical on every replica at the same log position, except the
/// local counters in [Operations]. Any thread may use them. Nothing in this package reads or writes
/// the store.
@NullMarked
package io.lattice.statemachine.keyspace;

import org.jspecify.annotations.NullMarked;
