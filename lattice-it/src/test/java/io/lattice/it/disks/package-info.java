/// Records the file operations of a node in each scenario, and fails them one at a time. A scenario
/// and its servers belong to one thread.
@NullMarked
package io.lattice.it.disks;

import org.jspecify.annotations.NullMarked;
