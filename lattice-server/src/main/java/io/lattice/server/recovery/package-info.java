/// The four rules for going back in time, whether by a restore, a force, older disks, an import or an empty start.
/// `docs/adr/0042-going-back-in-time.md` gives the reasons.
///
/// 1. [SavedData]: whoever knows less than the backup hides nothing without a take-over.
/// 2. [LaterAccess]: access never goes back. [SavedAccess] applies that when a node starts.
/// 3. [Absence]: what did not exist yet is neither damaged nor revoked.
/// 4. [StandbyAge]: only the original cluster says what is current.
///
/// The classes run on their caller's thread, and change neither a store nor the backup.
@NullMarked
package io.lattice.server.recovery;

import org.jspecify.annotations.NullMarked;
