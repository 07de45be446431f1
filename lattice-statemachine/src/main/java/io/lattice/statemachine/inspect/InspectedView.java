package io.lattice.statemachine.inspect;

import com.google.protobuf.ByteString;
import io.lattice.proto.history.TimeMark;
import io.lattice.proto.inspect.KeyCount;
import io.lattice.proto.inspect.ScanPosition;
import io.lattice.proto.inspect.ScanRevisions;
import io.lattice.statemachine.keyspace.Keyspace;
import io.lattice.statemachine.keyspace.Revision;
import io.lattice.statemachine.mvcc.ClockSetbacks;
import io.lattice.statemachine.mvcc.KeyRange;
import io.lattice.statemachine.mvcc.KeyReader;
import io.lattice.statemachine.mvcc.ReadView;
import io.lattice.statemachine.mvcc.TimeMarks;
import io.lattice.statemachine.query.QueryExecutor;
import io.lattice.statemachine.storage.Cursor;
import io.lattice.statemachine.storage.Family;
import io.lattice.statemachine.storage.KeyCodec;
import io.lattice.statemachine.txn.Caller;
import io.lattice.statemachine.txn.Permissions;
import io.lattice.statemachine.txn.Refusal;
import io.lattice.statemachine.txn.RefusalException;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/// One keyspace of a view, as one client may read it for one page. The caller keeps the view open.
///
/// The methods throw [RefusalException] with etcd's errors.
public final class InspectedView {
    /// Beyond this many keys, a count without the counts in memory gives up.
    static final int COUNTED_MAX = 1_000;

    /// Deriving the counts of an older revision reads all changes since, so there may be only this
    /// many.
    private static final int CHANGES_UNDONE_MAX = 20_000;

    private final ReadView view;
    private final Keyspace state;
    private final Permissions permissions;
    private final PageBudget budget;
    private final boolean possiblyStale;

    /// Whether the counts of the page's revision are quick to get. Null until the first count.
    private @Nullable Boolean countable;

    /// Creates the view of a linearizable read.
    public InspectedView(ReadView view, int keyspace, Caller caller, PageBudget budget) {
        this(view, keyspace, caller, budget, false);
    }

    /// Checks that the view serves the keyspace, and identifies the client.
    ///
    /// @param possiblyStale whether no leader has confirmed that the view is current
    public InspectedView(
            ReadView view, int keyspace, Caller caller, PageBudget budget, boolean possiblyStale) {
        new QueryExecutor(view).requireServing(keyspace);
        this.view = view;
        this.state = view.keyspaces().get(keyspace);
        this.permissions = caller.permissions(state.auth());
        this.budget = budget;
        this.possiblyStale = possiblyStale;
    }

    ReadView view() {
        return view;
    }

    public int keyspace() {
        return state.id();
    }

    KeyReader keys() {
        return view.keyspace(state.id());
    }

    PageBudget budget() {
        return budget;
    }

    /// Returns the range of a prefix, if the client may read all of it. Names and counts would
    /// otherwise give away what a Range request refuses.
    KeyRange readable(ByteString prefix) {
        require(permissions.read(Prefixes.start(prefix), Prefixes.end(prefix)));
        return Prefixes.range(state.id(), prefix);
    }

    void requireReadable(ByteString key) {
        require(permissions.read(key, ByteString.EMPTY));
    }

    boolean mayRead(ByteString key) {
        return permissions.read(key, ByteString.EMPTY) == null;
    }

    void requireRoot() {
        require(permissions.root());
    }

    private static void require(@Nullable Refusal refusal) {
        if (refusal != null) {
            throw new RefusalException(refusal);
        }
    }

    /// Returns the revisions of a page.
    ///
    /// @param wanted the revision of the request, or 0 for the latest
    /// @param from where the page begins; its revision takes precedence
    ScanRevisions revisions(long wanted, ScanPosition from) {
        ScanRevisions revisions = unchecked(from.getSnapshot() > 0 ? from.getSnapshot() : wanted);
        if (revisions.getRead() < revisions.getOldest()) {
            throw new RefusalException(Refusal.COMPACTED);
        }
        return revisions;
    }

    /// Returns the revisions of a page that may end at a compacted revision.
    ScanRevisions unchecked(long wanted) {
        if (wanted > state.revision()) {
            throw new RefusalException(Refusal.FUTURE_REVISION);
        }
        return ScanRevisions.newBuilder()
                .setRead(wanted > 0 ? wanted : state.revision())
                .setLatest(state.revision())
                .setPossiblyStale(possiblyStale)
                .setOldest(Math.max(Revision.EMPTY, state.compactRevision()))
                .build();
    }

    /// Returns the part of a range from a position on.
    KeyRange rest(KeyRange range, ScanPosition from) {
        byte[] key = KeyCodec.current(state.id(), from.getKey());
        return Arrays.compareUnsigned(key, range.lower()) > 0
                ? KeyRange.between(key, range.upper())
                : range;
    }

    /// Counts the keys of a range, or as many of them as can be counted quickly.
    KeyCount count(KeyRange range, long revision) {
        if (countable == null) {
            countable = view.knowsCounts() && isRecent(revision);
        }
        if (countable) {
            return KeyCount.newBuilder().setKeys(keys().count(range, revision)).build();
        }
        KeyCount.Builder count = KeyCount.newBuilder();
        KeySteps steps =
                new KeySteps(
                        new PageBudget(COUNTED_MAX, budget::isLate),
                        (_, _) -> {
                            count.setKeys(count.getKeys() + 1)
                                    .setAtLeast(count.getKeys() == COUNTED_MAX);
                            return !count.getAtLeast();
                        });
        keys().scanWithoutValues(range, revision, steps);
        return count.setAtLeast(count.getAtLeast() || steps.next(revision) != null).build();
    }

    private boolean isRecent(long revision) {
        if (revision == state.revision()) {
            return true;
        }
        if (view.isSweeping() || state.revision() - revision > CHANGES_UNDONE_MAX) {
            return false;
        }
        byte[] lower = KeyCodec.event(state.id(), revision + 1, 0);
        try (Cursor events =
                view.stored()
                        .passingCursor(Family.EVENTS, lower, KeyCodec.keyspaceEnd(state.id()))) {
            for (int seen = 0;
                    seen < CHANGES_UNDONE_MAX && events.valid() && !budget.isLate();
                    seen++) {
                events.next();
            }
            return !events.valid();
        }
    }

    /// Returns when a revision was made, in seconds since 1970, or 0 if that is not known.
    long second(TimeMarks marks, long revision) {
        TimeMark mark = marks.of(revision);
        return mark == null
                        || ClockSetbacks.covering(
                                        state.backup().getSetbacksList(), mark.getSecond())
                                != null
                ? 0
                : mark.getSecond();
    }
}
