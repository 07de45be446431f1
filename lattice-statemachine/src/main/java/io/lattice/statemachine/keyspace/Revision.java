package io.lattice.statemachine.keyspace;

/// The position of one change in the MVCC history of a keyspace (one tenant's keys). As in etcd,
/// all changes of a transaction share the main revision, and the sub-revision orders them.
///
/// @param main the main revision; the first change has 2, because an empty keyspace is at 1
/// @param sub the index of the change within its transaction, starting at 0
public record Revision(long main, int sub) implements Comparable<Revision> {
    /// The revision of an empty keyspace.
    public static final long EMPTY = 1;

    /// The compact revision of a keyspace that was never compacted, etcd's own initial value.
    public static final long NEVER_COMPACTED = -1;

    /// The highest revision that a restore or an import accepts. It leaves room for all future
    /// writes.
    public static final long RESTORED_MAX = Long.MAX_VALUE / 2;

    @Override
    public int compareTo(Revision other) {
        int byMain = Long.compare(main, other.main);
        return byMain != 0 ? byMain : Integer.compare(sub, other.sub);
    }
}
