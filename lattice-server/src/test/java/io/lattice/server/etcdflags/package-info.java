/// Tests of etcd's options: how they are read, and what they mean here.
@NullMarked
package io.lattice.server.etcdflags;

import org.jspecify.annotations.NullMarked;
