/// The commands `lattice status`, `du`, `top` and `history`.
@NullMarked
package io.lattice.cli.inspect.commands;

import org.jspecify.annotations.NullMarked;
