/// Lets a tenant follow a running etcd with the same revisions, and compares the two. The leader of the tenant's group
/// does the work on threads of its own, and keeps all progress in the residence. Only `SourceMember` calls etcd.
@NullMarked
package io.lattice.server.adoption;

import org.jspecify.annotations.NullMarked;
