package io.lattice.cp.client;

import com.google.protobuf.ByteString;
import java.util.Collections;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/// The result of reading all keys under a prefix at one revision of the control plane.
///
/// @param entries the entries by key
/// @param revision the revision of the control plane's store
/// @param clusterId the ID of the cluster that responded
/// @param askedNanos when the request was sent, on the client's clock; the response was current at
///     some later instant
public record Reading(
        SortedMap<String, Entry> entries, long revision, long clusterId, long askedNanos) {
    public Reading {
        entries = Collections.unmodifiableSortedMap(new TreeMap<>(entries));
    }

    /// A key's value and the revision of its last change.
    public record Entry(ByteString value, long modRevision) {}

    /// Returns the values by key.
    public Map<String, ByteString> values() {
        Map<String, ByteString> values = new TreeMap<>();
        entries.forEach((key, entry) -> values.put(key, entry.value()));
        return values;
    }
}
