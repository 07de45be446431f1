/// Tests of the client port with real processes: the JSON gateway beside etcd's, certificates, and `docs/install.md`.
@NullMarked
package io.lattice.it.frontdoor;

import org.jspecify.annotations.NullMarked;
