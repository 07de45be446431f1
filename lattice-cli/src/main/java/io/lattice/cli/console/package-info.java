/// `lattice console`: a web server on loopback that shows a cluster with the user's own rights. A
/// node loads none of it. Each request runs on a virtual thread. The page is in the resources of
/// this package.
@NullMarked
package io.lattice.cli.console;

import org.jspecify.annotations.NullMarked;
