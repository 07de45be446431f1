/// Reads the nodes' records, finds the periods in which requests were slow or failed, and compares each with the time before.
/// It states measurements, and guesses no cause. The calling thread does all the work.
@NullMarked
package io.lattice.cli.past;

import org.jspecify.annotations.NullMarked;
