package io.lattice.statemachine.auth;

import com.google.protobuf.ByteString;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// An immutable set of key ranges (spans): the union of the ranges of several permissions. Ranges
/// that overlap or touch are merged, so `[a, b)` and `[b, c)` become `[a, c)`.
public final class KeySpans {
    /// Spans that cover no key.
    public static final KeySpans NONE = new KeySpans(List.of());

    private static final Comparator<ByteString> ORDER =
            ByteString.unsignedLexicographicalComparator();

    private static final ByteString ZERO = ByteString.copyFrom(new byte[] {0});

    /// The end of a span that has no upper bound. It is unambiguous because no key is empty.
    public static final ByteString NO_END = ByteString.EMPTY;

    /// The keys from `begin` (inclusive) to `end` (exclusive).
    private record Span(ByteString begin, ByteString end) {}

    /// The spans, disjoint and sorted.
    private final List<Span> spans;

    private KeySpans(List<Span> spans) {
        this.spans = spans;
    }

    /// Collects the key ranges of permissions and merges them. As in etcd requests, an empty range
    /// end means the key alone, and the range end "\0" means all keys from the key on.
    static final class Builder {
        private final List<Span> added = new ArrayList<>();

        void add(ByteString key, ByteString rangeEnd) {
            added.add(span(key, rangeEnd));
        }

        KeySpans build() {
            added.sort(Comparator.comparing(Span::begin, ORDER));
            List<Span> joined = new ArrayList<>();
            for (Span next : added) {
                if (isEmpty(next)) {
                    continue;
                }
                Span last = joined.isEmpty() ? null : joined.getLast();
                if (last == null || !reaches(last.end, next.begin)) {
                    joined.add(next);
                } else if (compareEnds(next.end, last.end) > 0) {
                    joined.set(joined.size() - 1, new Span(last.begin, next.end));
                }
            }
            return new KeySpans(List.copyOf(joined));
        }
    }

    private static Span span(ByteString key, ByteString rangeEnd) {
        if (rangeEnd.isEmpty()) {
            return new Span(key, key.concat(ZERO));
        }
        return new Span(key, rangeEnd.equals(ZERO) ? NO_END : rangeEnd);
    }

    private static boolean isEmpty(Span span) {
        return !span.end.equals(NO_END) && ORDER.compare(span.begin, span.end) >= 0;
    }

    private static boolean reaches(ByteString end, ByteString key) {
        return end.equals(NO_END) || ORDER.compare(end, key) >= 0;
    }

    private static int compareEnds(ByteString a, ByteString b) {
        if (a.equals(NO_END) || b.equals(NO_END)) {
            return Boolean.compare(a.equals(NO_END), b.equals(NO_END));
        }
        return ORDER.compare(a, b);
    }

    /// Returns whether the spans cover all keys of a request's range. If the range ends before it
    /// begins, only its start key must be covered, as in etcd.
    boolean cover(ByteString key, ByteString rangeEnd) {
        Span range = span(key, rangeEnd);
        Span asked = isEmpty(range) ? span(key, ByteString.EMPTY) : range;
        Span found = lastFrom(key);
        return found != null && compareEnds(found.end, asked.end) >= 0;
    }

    /// Returns the exclusive end of the span that contains a key, which may be [#NO_END]. Returns null
    /// if no span contains the key.
    public @Nullable ByteString endOfSpanWith(ByteString key) {
        Span found = lastFrom(key);
        return found != null && (found.end.equals(NO_END) || ORDER.compare(key, found.end) < 0)
                ? found.end
                : null;
    }

    /// Returns the last span that begins at or before a key.
    private @Nullable Span lastFrom(ByteString key) {
        int low = 0;
        int high = spans.size() - 1;
        while (low <= high) {
            int middle = (low + high) >>> 1;
            if (ORDER.compare(spans.get(middle).begin, key) <= 0) {
                low = middle + 1;
            } else {
                high = middle - 1;
            }
        }
        return high < 0 ? null : spans.get(high);
    }

    /// Returns the number of disjoint spans.
    public int size() {
        return spans.size();
    }
}
