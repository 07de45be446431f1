/// Writes a support bundle, from running nodes or from the files of one node. It reads no value and no secret, so it has none to
/// remove. The calling thread does all the work.
@NullMarked
package io.lattice.cli.support;

import org.jspecify.annotations.NullMarked;
