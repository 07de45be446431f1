package io.lattice.statemachine.storage;

/// The RocksDB column families of the store. Every key in them begins with the four-byte big-endian
/// id of its keyspace (one tenant's key-value store); see [KeyCodec]. A *record* is one version of
/// a key: its value and a header with its revisions, version and lease.
///
/// | family | key after the keyspace | value |
/// |---|---|---|
/// | [#CURRENT] | user key | the live record of the key |
/// | [#VERSIONS] | escaped user key, inverted revision | nothing; for deletions and some superseded records |
/// | [#EVENTS] | revision | a change: its kind, the revision it superseded, user key, the record it made |
/// | [#LEASES] | lease id | TTL, deadline |
/// | [#LEASE_KEYS] | lease id, user key | nothing; for each live record that has a lease |
/// | [#META] | tag (, name) | counters and time marks of the keyspace; under keyspace 0 those of the store |
///
/// A put of a value under 1 KiB writes that value twice. The copy in CURRENT serves reads, which
/// need the value next to its key. The copy in EVENTS remains after the value is superseded, so
/// superseding a record needs only the old record's header. A value of 1 KiB or more is stored in
/// EVENTS only.
///
/// EVENTS is written in key order, which is cheap for RocksDB: inserts need no search, and
/// compactions rewrite nothing. VERSIONS is the index through which a read at an older revision
/// finds its record in EVENTS.
///
/// RocksDB's own `default` family stays empty.
public enum Family {
    /// The live record of each key. Nearly every read is one lookup or one contiguous scan here.
    CURRENT(0, "current"),
    /// An index into each key's history, for reads at an older revision.
    VERSIONS(1, "versions"),
    /// Changes in revision order, for older revisions, watches, compaction and hashing.
    EVENTS(2, "events"),
    /// Revisions, compaction marks, the applied position, members.
    META(3, "meta"),
    /// Leases, with deadlines in replicated time.
    LEASES(4, "leases"),
    /// The keys that are attached to each lease.
    LEASE_KEYS(5, "lease_keys");

    private final int slot;
    private final String familyName;

    Family(int slot, String familyName) {
        this.slot = slot;
        this.familyName = familyName;
    }

    /// Returns the family's index in arrays that have one element per family.
    int slot() {
        return slot;
    }

    /// Returns the family's name on disk.
    String familyName() {
        return familyName;
    }
}
