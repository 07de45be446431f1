/// Compares this node's health with that of its peers, and keeps a sick member from leading and from
/// serving clients itself. `Diagnosis` and `GroupPicture` decide, as functions of the measurements.
/// A wrong decision costs an election or a network hop, and never a guarantee.
///
/// The work runs on the thread `lattice-health`, which never touches a disk or takes Ratis' lock.
@NullMarked
package io.lattice.raft.health;

import org.jspecify.annotations.NullMarked;
