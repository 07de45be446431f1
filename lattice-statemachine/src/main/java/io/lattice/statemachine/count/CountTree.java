package io.lattice.statemachine.count;

import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// An immutable search tree of key counts, used to count the keys of a range without scanning all
/// of them. It divides the keys into blocks of adjacent keys and holds the number of keys in each
/// block. A block extends from its start key to the start key of the next block. The first block
/// starts at the empty key, so every key belongs to a block.
///
/// A change returns another tree that shares all nodes with this one except the path to the changed
/// block. Every log entry can therefore have its own tree. Each node is one block, with subtrees
/// for the blocks before and after it. The tree is weight-balanced: no subtree has more than three
/// times as many blocks as its sibling.
public final class CountTree {
    /// The target number of keys in a block right after it has been counted and split.
    public static final int BLOCK_KEYS = 128;

    /// A block with at most this many keys is merged into its predecessor if the result is small
    /// enough.
    private static final int SPARSE_KEYS = BLOCK_KEYS / 4;

    /// Limit on the key at which a block begins, because that key stays on the heap.
    static final int BOUNDARY_BYTES_MAX = 256;

    private static final int HEAVIER_MAX = 3;
    private static final int INNER_HEAVIER_MAX = 2;

    private final byte[] from;
    private final int own;

    /// The number of keys to disregard when deciding whether to split this block. It is above zero
    /// for a block that could not be split.
    private final int slack;

    private final @Nullable CountTree left;
    private final @Nullable CountTree right;
    private final int blocks;
    private final int mostInBlock;
    private final long keys;

    private CountTree(
            byte[] from, int own, int slack, @Nullable CountTree left, @Nullable CountTree right) {
        this.from = from;
        this.own = own;
        this.slack = slack;
        this.left = left;
        this.right = right;
        this.blocks = 1 + blocksOf(left) + blocksOf(right);
        this.mostInBlock =
                Math.max(
                        own - slack,
                        Math.max(
                                left == null ? 0 : left.mostInBlock,
                                right == null ? 0 : right.mostInBlock));
        this.keys = own + keysOf(left) + keysOf(right);
    }

    /// Returns a tree with a single block that holds all keys.
    static CountTree ofOneBlock(int keys) {
        return new CountTree(new byte[0], keys, 0, null, null);
    }

    private static int blocksOf(@Nullable CountTree tree) {
        return tree == null ? 0 : tree.blocks;
    }

    private static long keysOf(@Nullable CountTree tree) {
        return tree == null ? 0 : tree.keys;
    }

    /// One block of adjacent keys: its bounds, its key count, and the number of keys before it.
    public static final class Block {
        private final byte[] from;
        private final byte @Nullable [] to;
        private final int keys;
        private final long before;

        private Block(byte[] from, byte @Nullable [] to, int keys, long before) {
            this.from = from;
            this.to = to;
            this.keys = keys;
            this.before = before;
        }

        /// Returns the inclusive start key of the block. The caller must not modify the array.
        public byte[] from() {
            return from;
        }

        /// Returns the start key of the next block, or null for the last block. The caller must not
        /// modify the array.
        public byte @Nullable [] to() {
            return to;
        }

        /// Returns the number of keys in the block.
        public int keys() {
            return keys;
        }

        boolean contains(byte[] key) {
            return Arrays.compareUnsigned(from, key) <= 0
                    && (to == null || Arrays.compareUnsigned(key, to) < 0);
        }

        boolean hasBoundsOf(Block other) {
            return Arrays.equals(from, other.from) && Arrays.equals(to, other.to);
        }
    }

    /// Counts keys by scanning them, for the blocks that a range covers only in part.
    @FunctionalInterface
    public interface Scan {
        /// Returns the number of keys from `lower` (inclusive) to `upper` (exclusive).
        long count(byte[] lower, byte[] upper);
    }

    /// Returns the number of keys from `lower` (inclusive) to `upper` (exclusive). `upper` must be
    /// greater than `lower`.
    ///
    /// @param scan counts the range's keys in its first and last block, if it covers them only in
    ///     part
    public long count(byte[] lower, byte[] upper, Scan scan) {
        Block first = block(lower);
        if (first.to == null || Arrays.compareUnsigned(upper, first.to) < 0) {
            return scan.count(lower, upper);
        }
        Block last = block(upper);
        long count = last.before - first.before;
        if (!Arrays.equals(first.from, lower)) {
            count += scan.count(lower, first.to) - first.keys;
        }
        return Arrays.equals(last.from, upper) ? count : count + scan.count(last.from, upper);
    }

    /// Returns the block that contains a key.
    public Block block(byte[] key) {
        CountTree found = null;
        byte[] to = null;
        long before = 0;
        long beforeFound = 0;
        CountTree at = this;
        while (at != null) {
            if (Arrays.compareUnsigned(key, at.from) < 0) {
                to = at.from;
                at = at.left;
            } else {
                found = at;
                beforeFound = before + keysOf(at.left);
                before = beforeFound + at.own;
                at = at.right;
            }
        }
        if (found == null) {
            throw new IllegalStateException("internal error: no block begins at the empty key");
        }
        return new Block(found.from, to, found.own, beforeFound);
    }

    /// Returns a block with the most keys, not counting slack.
    Block fullest() {
        CountTree at = this;
        while (at.own - at.slack != mostInBlock) {
            CountTree before = at.left;
            CountTree behind = at.right;
            if (before != null && before.mostInBlock == mostInBlock) {
                at = before;
            } else if (behind != null) {
                at = behind;
            } else {
                throw new IllegalStateException(
                        "internal error: no block has as many keys as the fullest one");
            }
        }
        return block(at.from);
    }

    /// Returns the number of keys in the fullest block, minus its slack.
    int mostInBlock() {
        return mostInBlock;
    }

    /// Returns the number of blocks.
    int blocks() {
        return blocks;
    }

    /// Returns a tree in which the count of the block that contains `key` is changed by `more`.
    public CountTree plus(byte[] key, int more) {
        CountTree changed = plus(this, key, more);
        if (changed == null) {
            throw new IllegalStateException("internal error: no block begins at the empty key");
        }
        return changed;
    }

    /// Returns the changed subtree, or null if all of its blocks start after the key.
    private static @Nullable CountTree plus(@Nullable CountTree tree, byte[] key, int more) {
        if (tree == null) {
            return null;
        }
        if (Arrays.compareUnsigned(key, tree.from) < 0) {
            CountTree changed = plus(tree.left, key, more);
            return changed == null ? null : tree.with(changed, tree.right);
        }
        CountTree changed = plus(tree.right, key, more);
        return changed != null
                ? tree.with(tree.left, changed)
                : new CountTree(tree.from, tree.own + more, tree.slack, tree.left, tree.right);
    }

    /// Returns a tree with one key removed. A block that is left with few keys is merged into its
    /// predecessor.
    CountTree without(byte[] key) {
        CountTree less = plus(key, -1);
        Block block = less.block(key);
        if (block.keys > SPARSE_KEYS || block.from.length == 0) {
            return less;
        }
        CountTree merged = remove(less, block.from);
        if (merged == null) {
            throw new IllegalStateException("internal error: the first block is gone");
        }
        boolean hasRoom = merged.block(key).keys + block.keys <= BLOCK_KEYS;
        if (block.keys == 0) {
            return merged;
        }
        return hasRoom ? merged.plus(key, block.keys) : less;
    }

    /// Returns a short key at which a block can begin between two neighbouring keys. Returns null if
    /// their common prefix is too long for that.
    public static byte @Nullable [] boundary(byte[] previous, byte[] key) {
        byte[] start =
                key.length <= BOUNDARY_BYTES_MAX ? key : Arrays.copyOf(key, BOUNDARY_BYTES_MAX);
        return Arrays.compareUnsigned(previous, start) < 0 ? start : null;
    }

    /// A split point: the key at which a block is to start, and the key count of the preceding
    /// block.
    public static final class Start {
        private final byte[] key;
        private final int keysBefore;

        /// Creates a split point.
        ///
        /// @param keysBefore the number of keys in the block that ends at `key`
        public Start(byte[] key, int keysBefore) {
            this.key = key;
            this.keysBefore = keysBefore;
        }
    }

    /// Returns a tree in which one block is split into several.
    ///
    /// @param from the start key of the first resulting block, which may or may not exist yet
    /// @param starts the split points at which the other blocks start
    /// @param total the number of keys in all resulting blocks together
    /// @param whole whether the keys after the last split point were scanned too
    public CountTree divide(byte[] from, List<Start> starts, int total, boolean whole) {
        CountTree divided = this;
        byte[] at = from;
        int left = total;
        for (Start start : starts) {
            divided = put(divided, at, start.keysBefore, slackOf(start.keysBefore));
            at = start.key;
            left -= start.keysBefore;
        }
        return put(divided, at, left, whole ? slackOf(left) : 0);
    }

    /// Returns the slack of a block. A block without a usable split point is counted again only
    /// after it has doubled.
    private static int slackOf(int keys) {
        return keys > BLOCK_KEYS ? (int) Math.min(2L * keys, Integer.MAX_VALUE) : 0;
    }

    private static CountTree put(@Nullable CountTree tree, byte[] from, int own, int slack) {
        if (tree == null) {
            return new CountTree(from, own, slack, null, null);
        }
        int order = Arrays.compareUnsigned(from, tree.from);
        if (order == 0) {
            return new CountTree(tree.from, own, slack, tree.left, tree.right);
        }
        return order < 0
                ? tree.balancedWith(put(tree.left, from, own, slack), tree.right)
                : tree.balancedWith(tree.left, put(tree.right, from, own, slack));
    }

    private static @Nullable CountTree remove(@Nullable CountTree tree, byte[] from) {
        if (tree == null) {
            return null;
        }
        int order = Arrays.compareUnsigned(from, tree.from);
        if (order < 0) {
            return tree.balancedWith(remove(tree.left, from), tree.right);
        }
        if (order > 0) {
            return tree.balancedWith(tree.left, remove(tree.right, from));
        }
        if (tree.left == null || tree.right == null) {
            return tree.left == null ? tree.right : tree.left;
        }
        CountTree next = tree.right;
        while (next.left != null) {
            next = next.left;
        }
        return next.balancedWith(tree.left, remove(tree.right, next.from));
    }

    /// Returns a node for this block with the given subtrees.
    private CountTree with(@Nullable CountTree before, @Nullable CountTree behind) {
        return new CountTree(from, own, slack, before, behind);
    }

    /// Returns a rebalanced node for this block with the given subtrees, one of which may have
    /// gained or lost a block.
    private CountTree balancedWith(@Nullable CountTree before, @Nullable CountTree behind) {
        int blocksBefore = blocksOf(before);
        int blocksBehind = blocksOf(behind);
        if (blocksBefore + blocksBehind > 1) {
            if (behind != null && blocksBehind > HEAVIER_MAX * blocksBefore) {
                return turnLeft(before, behind);
            }
            if (before != null && blocksBefore > HEAVIER_MAX * blocksBehind) {
                return turnRight(before, behind);
            }
        }
        return with(before, behind);
    }

    private CountTree turnLeft(@Nullable CountTree before, CountTree behind) {
        CountTree inner = behind.left;
        if (inner == null || inner.blocks < INNER_HEAVIER_MAX * blocksOf(behind.right)) {
            return behind.with(with(before, inner), behind.right);
        }
        return inner.with(with(before, inner.left), behind.with(inner.right, behind.right));
    }

    private CountTree turnRight(CountTree before, @Nullable CountTree behind) {
        CountTree inner = before.right;
        if (inner == null || inner.blocks < INNER_HEAVIER_MAX * blocksOf(before.left)) {
            return before.with(before.left, with(inner, behind));
        }
        return inner.with(before.with(before.left, inner.left), with(inner.right, behind));
    }
}
