/// What the commands that talk to a cluster share: their connection options, tables, questions and the
/// progress bar. It runs on the command's thread, and never in a node.
@NullMarked
package io.lattice.cli.terminal;

import org.jspecify.annotations.NullMarked;
