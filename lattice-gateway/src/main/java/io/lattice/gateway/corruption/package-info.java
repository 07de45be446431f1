/// Automatically checks that the members of a Raft group store the same data. The check runs before
/// this node serves clients, and periodically while it is the leader.
///
/// Each group has a virtual thread for the check. It reads on the scan threads (the pool for long
/// reads) and sleeps far longer than it reads. This package never changes data. A mismatch at
/// startup keeps this node from serving the group, and a later one raises etcd's CORRUPT alarm.
@NullMarked
package io.lattice.gateway.corruption;

import org.jspecify.annotations.NullMarked;
