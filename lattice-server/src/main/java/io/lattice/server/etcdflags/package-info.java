/// Translates etcd's command-line options, environment variables and configuration file into a
/// Lattice configuration, so that Lattice can be started like etcd.
///
/// The code runs on the startup thread and does not start the node itself.
@NullMarked
package io.lattice.server.etcdflags;

import org.jspecify.annotations.NullMarked;
