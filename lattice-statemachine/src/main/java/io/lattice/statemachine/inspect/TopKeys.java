package io.lattice.statemachine.inspect;

import com.google.protobuf.ByteString;
import io.lattice.proto.inspect.KeyUsage;
import java.util.Comparator;
import java.util.List;
import java.util.TreeSet;

/// Keeps the keys with the highest amounts. Of keys with equal amounts, it keeps the lower ones.
public final class TopKeys {
    public static final int KEYS_MAX = 20;

    private static final Comparator<KeyUsage> HIGHEST_FIRST =
            Comparator.comparingLong(KeyUsage::getAmount)
                    .reversed()
                    .thenComparing(
                            KeyUsage::getKey, ByteString.unsignedLexicographicalComparator());

    private final TreeSet<KeyUsage> kept = new TreeSet<>(HIGHEST_FIRST);
    private long floor;

    /// Returns whether a key that is higher than all keys so far would be kept with this amount.
    boolean wants(long amount) {
        return amount > floor;
    }

    public void add(ByteString key, long amount) {
        kept.add(KeyUsage.newBuilder().setKey(key).setAmount(amount).build());
        if (kept.size() > KEYS_MAX) {
            kept.removeLast();
            floor = kept.getLast().getAmount();
        }
    }

    /// Returns the keys, highest amount first.
    public List<KeyUsage> list() {
        return List.copyOf(kept);
    }
}
