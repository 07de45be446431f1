/// Reverses mistakes in a running cluster by writing old values again, as an ordinary client. [Undo]
/// makes a plan from the cluster's history or from a backup, and then writes it. Everything runs on
/// the command's thread, and nothing here touches a node's own store.
@NullMarked
package io.lattice.cli.backup.undo;

import org.jspecify.annotations.NullMarked;
