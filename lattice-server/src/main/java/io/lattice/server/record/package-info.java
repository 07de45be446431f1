/// Keeps a node's record of its last three days, and its recent warnings. A poll of the node fills it, a thread of its own
/// writes it, and any thread or another process reads it. No failure in here may affect the node.
@NullMarked
package io.lattice.server.record;

import org.jspecify.annotations.NullMarked;
