/// Shows stored values and their differences as text, and recognizes secrets. Nothing here calls a
/// cluster, and everything runs on the caller's thread.
@NullMarked
package io.lattice.cli.inspect.value;

import org.jspecify.annotations.NullMarked;
