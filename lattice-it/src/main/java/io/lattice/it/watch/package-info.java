/// Records the responses on watch streams, and checks them against the watch guarantees and against
/// etcd.
@NullMarked
package io.lattice.it.watch;

import org.jspecify.annotations.NullMarked;
