/// Tests of `lattice adopt` against real clusters of etcd.
@NullMarked
package io.lattice.it.adoption;

import org.jspecify.annotations.NullMarked;
