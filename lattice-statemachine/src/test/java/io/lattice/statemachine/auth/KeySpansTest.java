package io.lattice.statemachine.auth;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.lattice.statemachine.Seeds;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

/// Permissions open together what they open one by one.
class KeySpansTest {
    private static final Comparator<ByteString> ORDER =
            ByteString.unsignedLexicographicalComparator();
    private static final ByteString ZERO = ByteString.copyFrom(new byte[] {0});

    /// A range as in a request.
    private record Range(ByteString key, ByteString end) {
        boolean has(ByteString other) {
            if (end.isEmpty()) {
                return key.equals(other);
            }
            return ORDER.compare(key, other) <= 0
                    && (end.equals(ZERO) || ORDER.compare(other, end) < 0);
        }
    }

    @Test
    void touchingRangesAreOne() {
        KeySpans spans = of(range("b", "c"), range("a", "b"), range("x", "\0"));

        assertThat(spans.cover(key("a"), key("c"))).isTrue();
        assertThat(spans.cover(key("a"), key("c\0"))).isFalse();
        assertThat(spans.cover(key("y"), ZERO)).isTrue();
        assertThat(spans.cover(key("a"), ZERO)).isFalse();
        assertThat(spans.cover(key("b"), key("a"))).isTrue();
        assertThat(spans.cover(key("c"), key("a"))).isFalse();
    }

    @Test
    void everythingIsOpenOnlyToWhoHasItAll() {
        assertThat(of(range("\0", "\0")).cover(ZERO, ZERO)).isTrue();
        assertThat(of(range("\1", "\0")).cover(ZERO, ZERO)).isFalse();
    }

    @Test
    void randomRangesAreCoveredIfEachOfTheirKeysIs() {
        long seed = Seeds.single();
        Random random = new Random(seed);
        // Every range here begins at one of these, and so does each gap between ranges.
        List<ByteString> keys = strings(3);
        List<ByteString> bounds = strings(2);
        int covered = 0;
        for (int i = 0; i < 20_000; i++) {
            List<Range> permissions = new ArrayList<>();
            for (int j = random.nextInt(5); j >= 0; j--) {
                permissions.add(random(random, bounds));
            }
            Range asked = random(random, bounds);

            Range meant =
                    keys.stream().anyMatch(asked::has)
                            ? asked
                            : new Range(asked.key, ByteString.EMPTY);
            boolean expected =
                    keys.stream()
                            .filter(meant::has)
                            .allMatch(key -> permissions.stream().anyMatch(p -> p.has(key)));
            covered += expected ? 1 : 0;
            assertThat(of(permissions.toArray(Range[]::new)).cover(asked.key, asked.end))
                    .as("seed %d: %s asked of %s", seed, asked, permissions)
                    .isEqualTo(expected);
        }
        assertThat(covered).isBetween(1_000, 19_000);
    }

    private static Range random(Random random, List<ByteString> bounds) {
        ByteString key = bounds.get(random.nextInt(bounds.size()));
        return switch (random.nextInt(6)) {
            case 0, 1 -> new Range(key, ByteString.EMPTY);
            case 2 -> new Range(key, ZERO);
            default -> new Range(key, bounds.get(random.nextInt(bounds.size())));
        };
    }

    /// All of some bytes, up to a length.
    private static List<ByteString> strings(int length) {
        List<ByteString> all = new ArrayList<>();
        List<ByteString> last = List.of(ByteString.EMPTY);
        for (int i = 0; i < length; i++) {
            List<ByteString> longer = new ArrayList<>();
            for (ByteString start : last) {
                for (String next : List.of("\0", "a", "b")) {
                    longer.add(start.concat(key(next)));
                }
            }
            all.addAll(longer);
            last = longer;
        }
        return all;
    }

    private static KeySpans of(Range... ranges) {
        KeySpans.Builder builder = new KeySpans.Builder();
        for (Range range : ranges) {
            builder.add(range.key, range.end);
        }
        return builder.build();
    }

    private static Range range(String key, String end) {
        return new Range(key(key), key(end));
    }

    private static ByteString key(String text) {
        return ByteString.copyFromUtf8(text);
    }
}
