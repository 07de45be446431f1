/// A control plane for tests and for the failover driver: an etcd, and the manifest in it.
@NullMarked
package io.lattice.it.manifest;

import org.jspecify.annotations.NullMarked;
