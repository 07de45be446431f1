/// Carries out the manual's recovery pages on real processes, with the commands that the pages have.
@NullMarked
package io.lattice.it.recovery;

import org.jspecify.annotations.NullMarked;
