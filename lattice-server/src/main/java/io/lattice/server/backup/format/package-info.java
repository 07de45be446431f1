/// Defines the objects of a continuous backup: their names, their content, and how they form chains.
/// `docs/backup-format.md` describes the format.
///
/// Nodes and the command line share this package. All calls block, and one thread uses each object.
@NullMarked
package io.lattice.server.backup.format;

import org.jspecify.annotations.NullMarked;
