/// Tests of the package of the same name.
@NullMarked
package io.lattice.server.cli;

import org.jspecify.annotations.NullMarked;
