/// Reads a backup: it chooses the objects for a revision or a time, builds a store from them, and
/// sends that to a running cluster or a file. It also verifies backups and lets a standby follow one.
///
/// Only commands use this package, on one thread.
@NullMarked
package io.lattice.cli.backup.restore;

import org.jspecify.annotations.NullMarked;
