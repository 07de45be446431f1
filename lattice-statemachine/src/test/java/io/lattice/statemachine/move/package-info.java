/// Tests of moves between stores.
package io.lattice.statemachine.move;
