/// Defines which operations a node may serve as its cached manifest ages. All types are immutable
/// values that any thread may read.
@NullMarked
package io.lattice.cp.cache;

import org.jspecify.annotations.NullMarked;
