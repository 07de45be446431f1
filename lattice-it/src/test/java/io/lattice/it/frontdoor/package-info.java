/// Tests of the client port with real processes: the JSON gateway beside etcd's, certificates, and the pages on installing.
@NullMarked
package io.lattice.it.frontdoor;

import org.jspecify.annotations.NullMarked;
