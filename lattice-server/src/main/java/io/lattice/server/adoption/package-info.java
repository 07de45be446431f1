/// Lets a tenant follow a running etcd with the same revisions, compares the two, and switches from one to the other.
/// The leader of the tenant's group does that on threads of its own, and keeps all progress in the residence. Every node
/// relays its clients' writes meanwhile (`ClientRelay`). Only that class and `SourceFence` change anything in etcd.
@NullMarked
package io.lattice.server.adoption;

import org.jspecify.annotations.NullMarked;
