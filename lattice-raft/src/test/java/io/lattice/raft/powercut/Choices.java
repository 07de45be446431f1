package io.lattice.raft.powercut;

import java.util.ArrayList;
import java.util.List;
import java.util.Random;

/// Decides, one question after the other, whether something unsynced reached the disk.
public interface Choices {
    boolean next();

    /// Any answers, the same for the same seed.
    static Choices random(long seed) {
        return new Random(seed)::nextBoolean;
    }

    /// All combinations of answers, one after the other. Not thread-safe.
    final class All implements Choices {
        private final List<Boolean> answers = new ArrayList<>();
        private int asked;

        @Override
        public boolean next() {
            if (asked == answers.size()) {
                answers.add(false);
            }
            return answers.get(asked++);
        }

        /// Begins the next combination; false if there is none.
        public boolean advance() {
            while (!answers.isEmpty() && answers.getLast()) {
                answers.removeLast();
            }
            if (answers.isEmpty()) {
                return false;
            }
            answers.set(answers.size() - 1, true);
            asked = 0;
            return true;
        }
    }
}
