/// Maps a tenant's name to its keyspace (the ID that prefixes its keys), Raft group and routing
/// epoch. Any thread may read these values.
@NullMarked
package io.lattice.cp.routing;

import org.jspecify.annotations.NullMarked;
