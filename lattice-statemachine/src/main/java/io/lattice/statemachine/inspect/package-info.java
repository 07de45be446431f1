/// The bounded reads behind the `Inspect` service: the tree of keys, sizes by prefix, the history and
/// the leases. Each page reads one view on the calling thread, and changes nothing.
@NullMarked
package io.lattice.statemachine.inspect;

import org.jspecify.annotations.NullMarked;
