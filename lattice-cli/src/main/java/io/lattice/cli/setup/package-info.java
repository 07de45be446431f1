/// Implements `lattice init` and `lattice cert`, which write the certificates and configurations of
/// a cluster. They run on the command's thread, and call no node.
@NullMarked
package io.lattice.cli.setup;

import org.jspecify.annotations.NullMarked;
