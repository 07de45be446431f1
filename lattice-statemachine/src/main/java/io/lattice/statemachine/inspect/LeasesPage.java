package io.lattice.statemachine.inspect;

import com.google.protobuf.ByteString;
import io.lattice.proto.inspect.KeyCount;
import io.lattice.proto.inspect.LeaseSummary;
import io.lattice.proto.inspect.LeasesRequest;
import io.lattice.proto.inspect.LeasesResponse;
import io.lattice.proto.inspect.LockClaim;
import io.lattice.statemachine.lease.LeaseReader;
import io.lattice.statemachine.mvcc.KeyReader;
import io.lattice.statemachine.mvcc.RecordCodec;
import io.lattice.statemachine.storage.Cursor;
import io.lattice.statemachine.storage.Family;
import io.lattice.statemachine.storage.KeyCodec;
import java.util.HexFormat;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;

/// Reads one page of `Leases`. A key that ends with a slash and its lease's id counts as a claim on a
/// lock or an election, because etcd's clients name their claims so, in hexadecimal or in decimal.
public final class LeasesPage {
    private static final int KEYS_LISTED_MAX = 5;
    private static final int CLAIMS_LISTED_MAX = 100;

    private final InspectedView page;
    private final LeaseReader leases;

    private LeasesPage(InspectedView page) {
        this.page = page;
        this.leases = new LeaseReader(page.view(), page.keyspace());
    }

    /// Reads a page, without its total. The field `revision` of a position holds a lease's id.
    public static LeasesResponse read(InspectedView page, LeasesRequest request) {
        page.requireRoot();
        LeasesPage reader = new LeasesPage(page);
        LeasesResponse.Builder response = LeasesResponse.newBuilder();
        byte[] lower = KeyCodec.lease(page.keyspace(), request.getFrom().getRevision());
        try (Cursor stored =
                page.view()
                        .stored()
                        .passingCursor(
                                Family.LEASES, lower, KeyCodec.keyspaceEnd(page.keyspace()))) {
            for (; stored.valid(); stored.next()) {
                long id = KeyCodec.leaseOf(stored.key());
                if (!page.budget().admits()) {
                    response.getNextBuilder().setRevision(id);
                    break;
                }
                LeaseSummary lease = reader.summary(id);
                response.addLeases(lease);
                page.budget().addRow(lease.getSerializedSize());
            }
        }
        return response.build();
    }

    private LeaseSummary summary(long id) {
        LeaseReader.Status status = Objects.requireNonNull(leases.find(id));
        LeaseSummary.Builder lease =
                LeaseSummary.newBuilder()
                        .setId(id)
                        .setTtlSeconds(status.grantedSeconds())
                        .setRemainingSeconds(status.remainingSeconds());
        KeyCount.Builder count = lease.getCountBuilder();
        List<ByteString> suffixes =
                Stream.of(Long.toString(id, 16), HexFormat.of().toHexDigits(id), Long.toString(id))
                        .map(name -> ByteString.copyFromUtf8("/" + name))
                        .distinct()
                        .toList();
        boolean all =
                leases.allKeys(
                        id,
                        key -> {
                            if (count.getKeys() < KEYS_LISTED_MAX) {
                                lease.addKeys(key);
                            }
                            suffixes.stream()
                                    .filter(key::endsWith)
                                    .forEach(suffix -> addClaim(lease, key, suffix));
                            return count.setKeys(count.getKeys() + 1).getKeys()
                                    < InspectedView.COUNTED_MAX;
                        });
        count.setAtLeast(!all);
        return lease.setMoreLocks(lease.getMoreLocks() || !all).build();
    }

    private void addClaim(LeaseSummary.Builder lease, ByteString key, ByteString suffix) {
        if (lease.getLocksCount() < CLAIMS_LISTED_MAX) {
            lease.addLocks(claim(key.substring(0, key.size() - suffix.size()), key));
        } else {
            lease.setMoreLocks(true);
        }
    }

    private LockClaim claim(ByteString name, ByteString key) {
        KeyReader keys = page.keys();
        long created =
                RecordCodec.createRevision(
                        Objects.requireNonNull(
                                keys.header(KeyCodec.current(page.keyspace(), key))));
        LockClaim.Builder claim = LockClaim.newBuilder().setName(name).setKey(key);
        KeyCount.Builder ahead = claim.getAheadBuilder();
        KeyCount.Builder all = claim.getClaimsBuilder();
        keys.scanHeaders(
                Prefixes.range(page.keyspace(), key.substring(0, name.size() + 1)),
                (_, header) -> {
                    ahead.setKeys(
                            ahead.getKeys()
                                    + (RecordCodec.createRevision(header) < created ? 1 : 0));
                    return all.setKeys(all.getKeys() + 1).getKeys() < InspectedView.COUNTED_MAX;
                });
        boolean cut = all.getKeys() == InspectedView.COUNTED_MAX;
        ahead.setAtLeast(cut);
        all.setAtLeast(cut);
        return claim.build();
    }
}
