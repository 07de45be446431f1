package io.lattice.statemachine.query;

import com.google.protobuf.ByteString;

/// Identifies a part of the data in a keyspace (one tenant's key-value store) at some revision, for
/// [DataHash] to hash.
///
/// Live keys and the change history are separate parts because they are stored separately, so
/// either can be damaged on its own. Users and roles are hashed first, because they control access
/// to the rest.
public sealed interface DataPart {
    /// The part that is hashed first.
    DataPart FIRST = new Users(0);

    /// The current users and roles, regardless of the hashed revision.
    ///
    /// @param revision their expected auth revision, or 0 for any
    record Users(long revision) implements DataPart {}

    /// A range of the keys that are live at the hashed revision.
    ///
    /// @param first the first user key, inclusive
    /// @param end the user key that ends the range, exclusive; empty for no upper bound
    record Keys(ByteString first, ByteString end) implements DataPart {}

    /// A range of the change history, up to the hashed revision.
    ///
    /// @param first the first main revision, inclusive
    /// @param end the main revision that ends the range, exclusive
    record Changes(long first, long end) implements DataPart {}
}
