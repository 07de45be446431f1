/// The commands `lattice tenant`, `node`, `group` and `balance`. They are thin clients of the `Admin`
/// service, and keep no state, so each can be killed and run again. They run on the command's thread.
@NullMarked
package io.lattice.cli.tenants;

import org.jspecify.annotations.NullMarked;
