package io.lattice.it.differential;

import java.util.List;
import java.util.Random;

/// Generates request sequences for differential tests. The same random source yields the same
/// sequence.
@FunctionalInterface
public interface SequenceSource {
    /// Returns the next sequence. It never contains a request that breaks the oracle.
    List<Step> next(Random random);
}
