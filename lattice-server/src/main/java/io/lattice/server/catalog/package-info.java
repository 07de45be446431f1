/// Stores the documents of a cluster's tenants, groups and nodes: in the control plane, or else in the
/// cluster's first group. It also keeps this node's copy of the latter, and derives the node's
/// manifest (`Manifests`). The code blocks, so it runs on threads of its own.
@NullMarked
package io.lattice.server.catalog;

import org.jspecify.annotations.NullMarked;
