/// `lattice recover`, which compares the nodes with their backup and advises, and `lattice force`. Everything runs on the
/// command's thread, and only [ForceCommand] changes a node.
@NullMarked
package io.lattice.cli.recovery;

import org.jspecify.annotations.NullMarked;
