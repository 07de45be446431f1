/// Defines [Manifest], an immutable snapshot of a cluster's tenants and Raft groups, and the
/// sources that supply it. Any thread may read these values. This package depends on neither the
/// server modules nor the store.
@NullMarked
package io.lattice.cp.manifest;

import org.jspecify.annotations.NullMarked;
