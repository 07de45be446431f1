/// Tests of what a node tells about itself.
@NullMarked
package io.lattice.server.observability;

import org.jspecify.annotations.NullMarked;
