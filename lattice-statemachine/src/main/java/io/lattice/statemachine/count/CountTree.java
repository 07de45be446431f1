package io.lattice.statemachine.count;

import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// How many keys there are in each of many blocks of neighbouring keys. A block reaches from its first possible key to that of
/// the next block; the first block begins at the empty key, so each key has one.
///
/// Immutable. A change gives another tree, which shares with this one all but the way to the changed block: so every log entry
/// can have its own. It is a search tree balanced by weight, each node being a block with all before and behind it: no subtree
/// has over three times as many blocks as its neighbour.
public final class CountTree {
    /// How many keys a block has right after it was counted.
    public static final int BLOCK_KEYS = 128;

    /// Blocks with as many keys or fewer are merged with their neighbour, if there is room.
    private static final int SPARSE_KEYS = BLOCK_KEYS / 4;

    /// Limit on the key at which a block begins, because that key stays on the heap.
    static final int BOUNDARY_BYTES_MAX = 256;

    private static final int HEAVIER_MAX = 3;
    private static final int INNER_HEAVIER_MAX = 2;

    private final byte[] from;
    private final int own;

    /// Keys that do not make the block crowded. It is above zero for a block that could not be divided.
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

    /// One block for all keys.
    static CountTree ofOneBlock(int keys) {
        return new CountTree(new byte[0], keys, 0, null, null);
    }

    private static int blocksOf(@Nullable CountTree tree) {
        return tree == null ? 0 : tree.blocks;
    }

    private static long keysOf(@Nullable CountTree tree) {
        return tree == null ? 0 : tree.keys;
    }

    /// A block and its place.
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

        /// Its first possible key. Not to be modified.
        public byte[] from() {
            return from;
        }

        /// Where the next block begins, null for the last one. Not to be modified.
        public byte @Nullable [] to() {
            return to;
        }

        /// How many keys there are in it.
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

    /// Counts keys one by one.
    @FunctionalInterface
    public interface Scan {
        /// The number of keys from `lower` to below `upper`.
        long count(byte[] lower, byte[] upper);
    }

    /// The number of keys from `lower` to below `upper`, which is behind it.
    ///
    /// @param scan counts what the range has of its first and of its last block, if it doesn't have all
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

    /// The block of a key.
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
            throw new IllegalStateException("no block begins at the empty key");
        }
        return new Block(found.from, to, found.own, beforeFound);
    }

    /// One of the blocks that have the most keys.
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
                throw new IllegalStateException("no block has as many keys as the fullest one");
            }
        }
        return block(at.from);
    }

    /// How many keys there are in the fullest block, beyond its slack.
    int mostInBlock() {
        return mostInBlock;
    }

    /// The number of blocks.
    int blocks() {
        return blocks;
    }

    /// With so many keys more in the block of a key.
    public CountTree plus(byte[] key, int more) {
        CountTree changed = plus(this, key, more);
        if (changed == null) {
            throw new IllegalStateException("no block begins at the empty key");
        }
        return changed;
    }

    /// Null if all blocks of the tree are behind the key.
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

    /// Without a key. A block that is left with few is merged with the one before it.
    CountTree without(byte[] key) {
        CountTree less = plus(key, -1);
        Block block = less.block(key);
        if (block.keys > SPARSE_KEYS || block.from.length == 0) {
            return less;
        }
        CountTree merged = remove(less, block.from);
        if (merged == null) {
            throw new IllegalStateException("the first block is gone");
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

    /// Where a block is to begin.
    public static final class Start {
        private final byte[] key;
        private final int keysBefore;

        /// @param keysBefore how many the block before it has
        public Start(byte[] key, int keysBefore) {
            this.key = key;
            this.keysBefore = keysBefore;
        }
    }

    /// With a block divided into several.
    ///
    /// @param from where the block begins, or where one is to begin
    /// @param starts where the others are to begin
    /// @param total how many keys there are in the block
    /// @param whole whether the keys after the last start were examined too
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

    /// A block without a boundary among its keys is counted again only when it has doubled.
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

    /// This block between others.
    private CountTree with(@Nullable CountTree before, @Nullable CountTree behind) {
        return new CountTree(from, own, slack, before, behind);
    }

    /// The same where one side may have gained or lost a block.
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
