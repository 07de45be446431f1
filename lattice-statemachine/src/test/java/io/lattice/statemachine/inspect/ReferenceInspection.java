package io.lattice.statemachine.inspect;

import com.google.common.primitives.Bytes;
import com.google.protobuf.ByteString;
import io.lattice.proto.inspect.ChangedKey;
import io.lattice.proto.inspect.KeyCount;
import io.lattice.proto.inspect.KeyVersion;
import io.lattice.proto.inspect.PrefixUsage;
import io.lattice.proto.inspect.RevisionChanges;
import io.lattice.proto.inspect.TreeEntry;
import io.lattice.proto.mvccpb.KeyValue;
import io.lattice.statemachine.apply.ReferenceKeyspace;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.IntStream;

/// What the pages of `Inspect` have to add up to, computed from the reference in the plainest way.
record ReferenceInspection(ReferenceKeyspace reference, ByteString prefix, byte separator) {
    private static final Comparator<ByteString> ORDER =
            ByteString.unsignedLexicographicalComparator();

    long oldest() {
        return Math.max(1, reference.compacted());
    }

    List<KeyValue> keys(long revision) {
        return reference.keysAt(revision).values().stream()
                .filter(kv -> kv.getKey().startsWith(prefix))
                .toList();
    }

    private List<KeyValue> changesAt(long revision) {
        return reference.changesAt(revision).stream()
                .filter(kv -> kv.getKey().startsWith(prefix))
                .toList();
    }

    private ByteString folder(ByteString key, int depth) {
        return IntStream.range(Math.max(1, prefix.size()), key.size())
                .filter(at -> key.byteAt(at) == separator)
                .limit(depth)
                .mapToObj(at -> key.substring(0, at + 1))
                .reduce(prefix, (_, longer) -> longer);
    }

    private static TreeEntry entry(KeyValue kv) {
        return TreeEntry.newBuilder()
                .setKey(kv.getKey())
                .setValueBytes(kv.getValue().size())
                .setModRevision(kv.getModRevision())
                .build();
    }

    List<TreeEntry> tree(long revision) {
        return keys(revision).stream()
                .map(kv -> {
                    ByteString folder = folder(kv.getKey(), 1);
                    long count =
                            keys(revision).stream()
                                    .filter(other -> other.getKey().startsWith(folder))
                                    .count();
                    return folder.equals(prefix)
                            ? entry(kv)
                            : TreeEntry.newBuilder()
                                    .setKey(folder)
                                    .setFolder(KeyCount.newBuilder().setKeys(count))
                                    .build();
                })
                .distinct()
                .toList();
    }

    List<TreeEntry> withLetterB(long revision) {
        return keys(revision).stream()
                .filter(kv -> Bytes.contains(kv.getKey().toByteArray(), (byte) 'b'))
                .map(ReferenceInspection::entry)
                .toList();
    }

    Collection<PrefixUsage> usage(long revision, int depth) {
        List<PrefixUsage> parts = new ArrayList<>();
        for (KeyValue kv : keys(revision)) {
            parts.add(
                    PrefixUsage.newBuilder()
                            .setPrefix(folder(kv.getKey(), depth))
                            .setKeys(1)
                            .setLiveBytes(bytes(kv))
                            .build());
        }
        for (long at = oldest() + 1; at <= revision; at++) {
            for (KeyValue change : changesAt(at)) {
                KeyValue before = reference.keysAt(at - 1).get(change.getKey());
                if (change.getVersion() != 1) {
                    parts.add(
                            PrefixUsage.newBuilder()
                                    .setPrefix(folder(change.getKey(), depth))
                                    .setChanges(1)
                                    .setHistoryBytes(
                                            (before == null ? 0 : bytes(before))
                                                    + (change.getVersion() == 0
                                                            ? change.getKey().size()
                                                            : 0))
                                    .build());
                }
            }
        }
        return sums(parts);
    }

    static long bytes(KeyValue kv) {
        return (long) kv.getKey().size() + kv.getValue().size();
    }

    static Collection<PrefixUsage> sums(List<PrefixUsage> parts) {
        Map<ByteString, PrefixUsage> sums = new TreeMap<>(ORDER);
        parts.forEach(part ->
                sums.merge(
                        part.getPrefix(),
                        part,
                        (one, other) ->
                                one.toBuilder()
                                        .setKeys(one.getKeys() + other.getKeys())
                                        .setLiveBytes(one.getLiveBytes() + other.getLiveBytes())
                                        .setHistoryBytes(
                                                one.getHistoryBytes() + other.getHistoryBytes())
                                        .setChanges(one.getChanges() + other.getChanges())
                                        .build()));
        return List.copyOf(sums.values());
    }

    /// Returns the versions of a key, without their times.
    List<KeyVersion> history(ByteString key, long revision) {
        List<KeyVersion> versions = new ArrayList<>();
        for (long at = revision; at >= oldest(); at--) {
            KeyValue now = reference.keysAt(at).get(key);
            if (now != null && (now.getModRevision() == at || at == oldest())) {
                versions.add(
                        KeyVersion.newBuilder()
                                .setRevision(now.getModRevision())
                                .setKv(now.toBuilder().clearKey())
                                .build());
            } else if (now == null && at > oldest() && reference.keysAt(at - 1).containsKey(key)) {
                versions.add(KeyVersion.newBuilder().setRevision(at).build());
            }
        }
        return versions;
    }

    /// Returns the summaries of some revisions, without their times.
    List<RevisionChanges> changes(long first, long last) {
        List<RevisionChanges> parts = new ArrayList<>();
        for (long at = Math.max(first, oldest() + 1); at <= last; at++) {
            for (KeyValue kv : changesAt(at)) {
                RevisionChanges.Builder part = RevisionChanges.newBuilder().setRevision(at);
                ChangedKey.Builder key =
                        part.addKeysBuilder()
                                .setKey(kv.getKey())
                                .setValueBytes(kv.getValue().size());
                if (kv.getVersion() == 0) {
                    key.setKind(ChangedKey.Kind.DELETED);
                    part.setDeleted(1);
                } else if (kv.getVersion() == 1) {
                    part.setCreated(1);
                } else {
                    key.setKind(ChangedKey.Kind.UPDATED);
                    part.setUpdated(1);
                }
                parts.add(part.build());
            }
        }
        return joined(parts);
    }

    /// Returns the keys that the history has up to a revision, and that do not exist then.
    Set<ByteString> deleted(long revision) {
        Set<ByteString> deleted = new HashSet<>();
        for (long at = oldest() + 1; at <= revision; at++) {
            changesAt(at).forEach(kv -> deleted.add(kv.getKey()));
        }
        keys(revision).forEach(kv -> deleted.remove(kv.getKey()));
        return deleted;
    }

    static List<RevisionChanges> joined(List<RevisionChanges> parts) {
        Map<Long, RevisionChanges> rows = new LinkedHashMap<>();
        parts.forEach(part ->
                rows.merge(
                        part.getRevision(),
                        part,
                        (one, other) ->
                                one.toBuilder()
                                        .setCreated(one.getCreated() + other.getCreated())
                                        .setUpdated(one.getUpdated() + other.getUpdated())
                                        .setDeleted(one.getDeleted() + other.getDeleted())
                                        .addAllKeys(
                                                other.getKeysList().stream()
                                                        .limit(5L - one.getKeysCount())
                                                        .toList())
                                        .build()));
        return List.copyOf(rows.values());
    }
}
