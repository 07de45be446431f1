/// A control plane for tests and the failover driver: an etcd that stores the manifest of tenants
/// and Raft groups.
@NullMarked
package io.lattice.it.manifest;

import org.jspecify.annotations.NullMarked;
