/// Writes the continuous backup of the tenants whose Raft group this node leads.
///
/// One thread finds out what is due. Limited numbers of virtual threads write segments, write bases and
/// prune. Their calls to the object store run on companion threads, so that a store that hangs holds
/// on to nothing. No client's request ever waits for these threads.
@NullMarked
package io.lattice.server.backup.shipping;

import org.jspecify.annotations.NullMarked;
