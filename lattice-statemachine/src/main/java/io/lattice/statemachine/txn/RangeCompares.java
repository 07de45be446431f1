package io.lattice.statemachine.txn;

import io.lattice.proto.etcdserverpb.Compare;
import io.lattice.proto.etcdserverpb.Compare.CompareResult;
import io.lattice.proto.etcdserverpb.Compare.CompareTarget;
import io.lattice.proto.etcdserverpb.TxnRequest;
import io.lattice.statemachine.mvcc.KeyRange;
import io.lattice.statemachine.mvcc.KeyReader;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.NavigableMap;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.Set;
import java.util.TreeMap;

/// Evaluates all of a transaction's range compares (those with a `range_end`) in one pass over the
/// keys, so that no key is read twice, however many ranges overlap.
///
/// A compare is *open* from the first key of its range until it fails or its range ends. Open
/// compares with the same target and operator are sorted by their operands. The compares that a key
/// fails are then adjacent: a key of version 5 fails `version > n` for exactly the operands from 5
/// on. While no compare is open, the pass skips to the next range.
final class RangeCompares {
    private static final Comparator<RangeCompare> BY_LOWER =
            Comparator.comparing(each -> each.range().lower(), Arrays::compareUnsigned);
    private static final Comparator<RangeCompare> BY_UPPER =
            Comparator.comparing(each -> each.range().upper(), Arrays::compareUnsigned);

    /// Compares whose range the pass has not reached.
    private final Queue<RangeCompare> ahead = new PriorityQueue<>(BY_LOWER);

    /// Compares that were opened, the one that reaches farthest first.
    private final Queue<RangeCompare> opened = new PriorityQueue<>(BY_UPPER.reversed());

    private final List<Kind> kinds = new ArrayList<>();
    private final Set<Compare> failed = Collections.newSetFromMap(new IdentityHashMap<>());
    private boolean skips;

    private record RangeCompare(Compare compare, KeyRange range) {}

    /// The opened compares of one target and result that have not failed, by operand.
    private record Kind(
            CompareTarget target,
            CompareResult result,
            NavigableMap<Operand, List<RangeCompare>> byOperand) {}

    private RangeCompares() {}

    /// Returns the compares over ranges that do not hold, by identity, in both branches and through
    /// all nesting.
    static Set<Compare> failed(KeyReader reader, TxnRequest request) {
        RangeCompares compares = new RangeCompares();
        NestedTxns.walk(request, compare -> compares.add(reader.keyspace(), compare), _ -> {});
        if (!compares.ahead.isEmpty()) {
            compares.scan(reader);
        }
        return compares.failed;
    }

    private void add(int keyspace, Compare compare) {
        if (compare.getRangeEnd().isEmpty()) {
            return;
        }
        KeyRange range = KeyRange.of(keyspace, compare.getKey(), compare.getRangeEnd());
        if (range.isEmpty()) {
            withoutKeys(compare);
        } else {
            ahead.add(new RangeCompare(compare, range));
        }
    }

    private void scan(KeyReader reader) {
        byte[] end = Collections.max(ahead, BY_UPPER).range().upper();
        boolean needsValues =
                ahead.stream().anyMatch(each -> each.compare().getTarget() == CompareTarget.VALUE);
        do {
            skips = false;
            KeyRange rest = KeyRange.between(ahead.element().range().lower(), end);
            if (needsValues) {
                reader.scan(rest, reader.revision(), this::accept);
            } else {
                reader.scanHeaders(rest, this::accept);
            }
        } while (skips && !ahead.isEmpty());
        ahead.forEach(each -> withoutKeys(each.compare()));
    }

    private boolean accept(byte[] key, byte[] record) {
        while (!ahead.isEmpty()
                && Arrays.compareUnsigned(ahead.element().range().lower(), key) <= 0) {
            open(ahead.remove(), key);
        }
        for (Kind kind : kinds) {
            check(kind, key, Operand.stored(kind.target(), record));
        }
        while (!opened.isEmpty() && failed.contains(opened.element().compare())) {
            opened.remove();
        }
        skips = opened.isEmpty() || !opened.element().range().contains(key);
        return !skips;
    }

    private void open(RangeCompare reached, byte[] key) {
        Compare compare = reached.compare();
        if (!reached.range().contains(key)) {
            withoutKeys(compare);
            return;
        }
        opened.add(reached);
        kindOf(compare)
                .byOperand()
                .computeIfAbsent(Operand.given(compare), _ -> new ArrayList<>())
                .add(reached);
    }

    private Kind kindOf(Compare compare) {
        for (Kind kind : kinds) {
            if (kind.target() == compare.getTarget() && kind.result() == compare.getResult()) {
                return kind;
            }
        }
        kinds.add(new Kind(compare.getTarget(), compare.getResult(), new TreeMap<>()));
        return kinds.getLast();
    }

    private void check(Kind kind, byte[] key, Operand stored) {
        NavigableMap<Operand, List<RangeCompare>> byOperand = kind.byOperand();
        switch (kind.result()) {
            case EQUAL -> {
                fail(byOperand.headMap(stored, false), key);
                fail(byOperand.tailMap(stored, false), key);
            }
            case NOT_EQUAL -> fail(byOperand.subMap(stored, true, stored, true), key);
            case GREATER -> fail(byOperand.tailMap(stored, true), key);
            case LESS -> fail(byOperand.headMap(stored, true), key);
            case UNRECOGNIZED -> {}
        }
    }

    /// Removes compares that a key contradicts. Those whose range ended before the key still hold.
    private void fail(NavigableMap<Operand, List<RangeCompare>> contradicted, byte[] key) {
        while (!contradicted.isEmpty()) {
            for (RangeCompare each : contradicted.pollFirstEntry().getValue()) {
                if (each.range().contains(key)) {
                    failed.add(each.compare());
                }
            }
        }
    }

    private void withoutKeys(Compare compare) {
        if (!Compares.holdsFor(compare, null)) {
            failed.add(compare);
        }
    }
}
