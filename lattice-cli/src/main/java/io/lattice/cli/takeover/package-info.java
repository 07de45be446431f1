/// Checks whether a running etcd member can be taken over. It runs on the thread of the command
/// `lattice check-takeover`, and only reads etcd's files and data.
@NullMarked
package io.lattice.cli.takeover;

import org.jspecify.annotations.NullMarked;
