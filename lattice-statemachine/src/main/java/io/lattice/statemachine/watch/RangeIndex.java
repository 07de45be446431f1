package io.lattice.statemachine.watch;

import io.lattice.statemachine.mvcc.KeyRange;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Maps key ranges to values, such as watchers, and finds all values whose range contains a given
/// key.
///
/// Single keys are kept in a hash map, and ranges in an interval tree. The tree is a treap ordered
/// by range. Each node stores the highest range end in its subtree, so a search skips subtrees that
/// end before the key. Equal ranges share a node. Not thread-safe.
///
/// @param <V> the type of the values registered for ranges
final class RangeIndex<V> {
    private final Map<Key, List<V>> singles = new HashMap<>();
    private @Nullable Node<V> root;

    /// State of a xorshift generator. The priorities need only be spread, not unpredictable.
    private long seed = 0x9E3779B97F4A7C15L;

    void add(KeyRange range, V value) {
        if (range.isSingle()) {
            singles.computeIfAbsent(new Key(range.lower()), k -> new ArrayList<>(1)).add(value);
            return;
        }
        Node<V> found = find(range);
        if (found == null) {
            found = new Node<>(range.lower(), range.upper(), nextPriority());
            root = insert(root, found);
        }
        found.values.add(value);
    }

    /// Removes what was added under an equal range; nothing happens if it isn't there.
    void remove(KeyRange range, V value) {
        if (range.isSingle()) {
            Key key = new Key(range.lower());
            List<V> values = singles.get(key);
            if (values != null && removeFrom(values, value) && values.isEmpty()) {
                singles.remove(key);
            }
            return;
        }
        Node<V> found = find(range);
        if (found != null && removeFrom(found.values, value) && found.values.isEmpty()) {
            root = delete(root, found);
        }
    }

    /// Removes a value. Order does not matter, so the last element fills the gap.
    private static <V> boolean removeFrom(List<V> values, V value) {
        int place = values.indexOf(value);
        if (place < 0) {
            return false;
        }
        V last = values.removeLast();
        if (place < values.size()) {
            values.set(place, last);
        }
        return true;
    }

    /// Passes each value whose range contains the key to the sink, once. The key is encoded as in
    /// the `current` column family.
    void match(byte[] key, Consumer<? super V> sink) {
        if (!singles.isEmpty()) {
            List<V> values = singles.get(new Key(key));
            if (values != null) {
                values.forEach(sink);
            }
        }
        stab(root, key, sink);
    }

    /// Passes each value whose range overlaps an interval to the sink. Examines all ranges.
    void overlapping(KeyRange interval, Consumer<? super V> sink) {
        singles.forEach((key, values) -> {
            if (interval.contains(key.bytes)) {
                values.forEach(sink);
            }
        });
        overlapping(root, interval, sink);
    }

    private static <V> void overlapping(
            @Nullable Node<V> node, KeyRange interval, Consumer<? super V> sink) {
        if (node == null) {
            return;
        }
        if (Arrays.compareUnsigned(node.lower, interval.upper()) < 0
                && Arrays.compareUnsigned(interval.lower(), node.upper) < 0) {
            node.values.forEach(sink);
        }
        overlapping(node.left, interval, sink);
        overlapping(node.right, interval, sink);
    }

    boolean isEmpty() {
        return singles.isEmpty() && root == null;
    }

    private static <V> void stab(@Nullable Node<V> from, byte[] key, Consumer<? super V> sink) {
        Node<V> node = from;
        while (node != null && Arrays.compareUnsigned(key, node.highest) < 0) {
            stab(node.left, key, sink);
            if (Arrays.compareUnsigned(node.lower, key) > 0) {
                return;
            }
            if (Arrays.compareUnsigned(key, node.upper) < 0) {
                node.values.forEach(sink);
            }
            node = node.right;
        }
    }

    private @Nullable Node<V> find(KeyRange range) {
        Node<V> node = root;
        while (node != null) {
            int order = order(range.lower(), range.upper(), node);
            if (order == 0) {
                return node;
            }
            node = order < 0 ? node.left : node.right;
        }
        return null;
    }

    private static int order(byte[] lower, byte[] upper, Node<?> node) {
        int byLower = Arrays.compareUnsigned(lower, node.lower);
        return byLower != 0 ? byLower : Arrays.compareUnsigned(upper, node.upper);
    }

    private long nextPriority() {
        seed ^= seed << 13;
        seed ^= seed >>> 7;
        seed ^= seed << 17;
        return seed;
    }

    private static <V> Node<V> insert(@Nullable Node<V> tree, Node<V> added) {
        if (tree == null) {
            added.refresh();
            return added;
        }
        if (added.priority > tree.priority) {
            added.left = below(tree, added);
            added.right = above(tree, added);
            added.refresh();
            return added;
        }
        if (order(added.lower, added.upper, tree) < 0) {
            tree.left = insert(tree.left, added);
        } else {
            tree.right = insert(tree.right, added);
        }
        tree.refresh();
        return tree;
    }

    /// Returns the part of a tree that sorts before a node.
    private static <V> @Nullable Node<V> below(@Nullable Node<V> tree, Node<V> pivot) {
        if (tree == null) {
            return null;
        }
        if (order(pivot.lower, pivot.upper, tree) < 0) {
            return below(tree.left, pivot);
        }
        Node<V> kept = new Node<>(tree);
        kept.right = below(tree.right, pivot);
        kept.refresh();
        return kept;
    }

    /// Returns the part of a tree that sorts after a node.
    private static <V> @Nullable Node<V> above(@Nullable Node<V> tree, Node<V> pivot) {
        if (tree == null) {
            return null;
        }
        if (order(pivot.lower, pivot.upper, tree) >= 0) {
            return above(tree.right, pivot);
        }
        Node<V> kept = new Node<>(tree);
        kept.left = above(tree.left, pivot);
        kept.refresh();
        return kept;
    }

    private static <V> @Nullable Node<V> delete(@Nullable Node<V> tree, Node<V> removed) {
        if (tree == null) {
            return null;
        }
        int order = order(removed.lower, removed.upper, tree);
        if (order == 0) {
            return merge(tree.left, tree.right);
        }
        if (order < 0) {
            tree.left = delete(tree.left, removed);
        } else {
            tree.right = delete(tree.right, removed);
        }
        tree.refresh();
        return tree;
    }

    /// Joins two trees of which the first sorts before the second.
    private static <V> @Nullable Node<V> merge(@Nullable Node<V> left, @Nullable Node<V> right) {
        if (left == null) {
            return right;
        }
        if (right == null) {
            return left;
        }
        if (left.priority > right.priority) {
            left.right = merge(left.right, right);
            left.refresh();
            return left;
        }
        right.left = merge(left, right.left);
        right.refresh();
        return right;
    }

    /// A tree node with one range and the values registered for it.
    private static final class Node<V> {
        private final byte[] lower;
        private final byte[] upper;
        private final long priority;
        private final List<V> values;
        private byte[] highest;
        private @Nullable Node<V> left;
        private @Nullable Node<V> right;

        Node(byte[] lower, byte[] upper, long priority) {
            this.lower = lower;
            this.upper = upper;
            this.priority = priority;
            this.values = new ArrayList<>(1);
            this.highest = upper;
        }

        /// Copies a node for a tree that is being split.
        Node(Node<V> other) {
            this.lower = other.lower;
            this.upper = other.upper;
            this.priority = other.priority;
            this.values = other.values;
            this.highest = other.highest;
            this.left = other.left;
            this.right = other.right;
        }

        void refresh() {
            byte[] top = upper;
            if (left != null && Arrays.compareUnsigned(left.highest, top) > 0) {
                top = left.highest;
            }
            if (right != null && Arrays.compareUnsigned(right.highest, top) > 0) {
                top = right.highest;
            }
            highest = top;
        }
    }

    /// A byte array that is compared by content, for use as a hash map key.
    private static final class Key {
        private final byte[] bytes;
        private final int hash;

        Key(byte[] bytes) {
            this.bytes = bytes;
            this.hash = Arrays.hashCode(bytes);
        }

        @Override
        public boolean equals(@Nullable Object other) {
            return other instanceof Key key && Arrays.equals(bytes, key.bytes);
        }

        @Override
        public int hashCode() {
            return hash;
        }
    }
}
