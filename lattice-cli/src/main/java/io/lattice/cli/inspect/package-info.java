/// The client side of the `Inspect` service, which the commands and the console share. It joins
/// pages and nodes into the views of `console.proto`. The methods block.
@NullMarked
package io.lattice.cli.inspect;

import org.jspecify.annotations.NullMarked;
