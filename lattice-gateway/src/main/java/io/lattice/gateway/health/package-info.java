/// Liveness and readiness checks of a node, which load balancers and supervisors use to decide
/// whether to send it requests or restart it.
@NullMarked
package io.lattice.gateway.health;

import org.jspecify.annotations.NullMarked;
