/// Writes the continuous backup of the tenants whose Raft group this node leads.
///
/// One thread writes segments, and another writes bases and prunes. Each has a companion thread for
/// its calls to the object store, so that a store that hangs holds on to nothing. No client's request
/// ever waits for these threads.
@NullMarked
package io.lattice.server.backup.shipping;

import org.jspecify.annotations.NullMarked;
