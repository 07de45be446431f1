/// etcd's command line, environment and configuration file: what they ask for becomes a configuration of Lattice.
///
/// Used by the thread that starts the process. Starts nothing itself.
@NullMarked
package io.lattice.server.etcdflags;

import org.jspecify.annotations.NullMarked;
