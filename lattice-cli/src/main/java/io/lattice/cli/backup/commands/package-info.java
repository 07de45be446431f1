/// Implements the commands about continuous backups: `lattice backup`, `undo`, `tenant`, `keyring`
/// and `encryption`. They parse options and print; the packages beside this one do the work.
@NullMarked
package io.lattice.cli.backup.commands;

import org.jspecify.annotations.NullMarked;
