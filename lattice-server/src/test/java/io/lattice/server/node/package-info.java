/// Tests of whole nodes in the test's JVM, with clients of their own.
@NullMarked
package io.lattice.server.node;

import org.jspecify.annotations.NullMarked;
