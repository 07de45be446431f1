package io.lattice.server.backup.format;

import java.util.Comparator;
import org.jspecify.annotations.Nullable;

/// The name of an object in a timeline. It tells enough to plan a restore from a listing.
public sealed interface ObjectName {

    /// Orders objects as they were written. A base follows the segment with its sequence.
    Comparator<ObjectName> ORDER =
            Comparator.comparingLong(ObjectName::sequence)
                    .thenComparing(ObjectName::isBase)
                    .thenComparingLong(ObjectName::second)
                    .thenComparingLong(ObjectName::revision)
                    .thenComparingInt(ObjectName::random);

    /// Returns the number of a segment, or of the segment that ends with the same state as a base.
    /// Two leaders may each write a segment with the same number.
    long sequence();

    /// Returns the last revision that the object contains.
    long revision();

    /// Returns a second before which all changes in the object were made.
    long second();

    /// Returns the second in which the object's state was taken. Later changes of that second may be missing.
    default long savedSecond() {
        return second() - 1;
    }

    /// Returns a second before which no acknowledged change is missing up to this object, or 0 if the name does not
    /// show that. A node that stops without a leader may be behind the others.
    default long coveredSecond() {
        return this instanceof Segment && random() >= Segment.UNRECORDED_MIN ? 0 : savedSecond();
    }

    /// Returns the number that keeps the names of two attempts apart.
    int random();

    private boolean isBase() {
        return this instanceof Base;
    }

    /// A snapshot of the whole tenant.
    record Base(long sequence, long revision, long second, int random) implements ObjectName {
        @Override
        public String toString() {
            return "base-%s-%s-%s"
                    .formatted(Spelling.sequence(sequence), revision, Spelling.end(this));
        }
    }

    /// The changes from revision `first` on. Without any, `first` is one more than `revision`.
    record Segment(long sequence, long first, long revision, long second, int random)
            implements ObjectName {

        /// The random parts from here on are those of stopping nodes, which cannot record anything.
        public static final int UNRECORDED_MIN = 0x7000_0000;

        /// Returns whether this segment begins where another object ends.
        public boolean follows(ObjectName earlier) {
            return earlier.sequence() == sequence - 1 && earlier.revision() == first - 1;
        }

        /// Returns whether the segment has changes of keys.
        public boolean hasChanges() {
            return first <= revision;
        }

        @Override
        public String toString() {
            return "%s-%s-%s-%s"
                    .formatted(
                            Spelling.segmentsFrom(sequence), first, revision, Spelling.end(this));
        }
    }

    /// Returns the parsed name, or null if it is not that of a backup's object.
    static @Nullable ObjectName parse(String name) {
        return Spelling.parse(name);
    }
}
