package io.lattice.cp.document;

import java.util.Collection;
import java.util.Comparator;
import java.util.stream.IntStream;

/// Computes the edit distance between two names, to suggest the nearest valid name for a mistyped
/// configuration key, option, command or tenant.
public final class NameDistance {
    private static final int TYPOS_MAX = 2;

    private NameDistance() {}

    /// Returns the end of a message about an unknown word, such as `. Did you mean "status"?`, or an empty string if no name
    /// is near.
    public static String suggestion(String word, Collection<String> names) {
        // A short word is near to unrelated names.
        int typosMax = Math.min(TYPOS_MAX, (word.length() - 1) / 2);
        return names.stream()
                // The word may come from a client, so its length must not decide the work.
                .filter(name -> Math.abs(name.length() - word.length()) <= typosMax)
                .min(Comparator.comparingInt(name -> between(name, word)))
                .filter(name -> between(name, word) <= typosMax)
                .map(". Did you mean \"%s\"?"::formatted)
                .orElse("");
    }

    /// Returns how many characters must be inserted, deleted, replaced, or swapped with their neighbour.
    public static int between(String a, String b) {
        int[] previous = IntStream.rangeClosed(0, b.length()).toArray();
        int[] beforePrevious = previous;
        for (int i = 1; i <= a.length(); i++) {
            int[] current = new int[b.length() + 1];
            current[0] = i;
            for (int j = 1; j <= b.length(); j++) {
                int replaced = previous[j - 1] + (a.charAt(i - 1) == b.charAt(j - 1) ? 0 : 1);
                current[j] = Math.min(replaced, Math.min(previous[j], current[j - 1]) + 1);
                if (i > 1
                        && j > 1
                        && a.charAt(i - 1) == b.charAt(j - 2)
                        && a.charAt(i - 2) == b.charAt(j - 1)) {
                    current[j] = Math.min(current[j], beforePrevious[j - 2] + 1);
                }
            }
            beforePrevious = previous;
            previous = current;
        }
        return previous[b.length()];
    }
}
