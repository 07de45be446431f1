/// Keeps the little history with which a node judges itself as the alert rules would, and finds the
/// outages that have a date. A poll feeds it, and any thread reads it. It changes nothing in the node.
@NullMarked
package io.lattice.server.vitals;

import org.jspecify.annotations.NullMarked;
