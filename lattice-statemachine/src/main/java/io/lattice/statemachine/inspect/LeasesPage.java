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
import java.util.Objects;

/// Reads one page of `Leases`. A key that ends with a slash and its lease's id in hexadecimal counts as
/// a claim on a lock or an election, because etcd's clients name their claims so.
public final class LeasesPage {
    private static final int KEYS_LISTED_MAX = 5;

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
        boolean all =
                leases.allKeys(
                        id,
                        key -> {
                            if (count.getKeys() < KEYS_LISTED_MAX) {
                                lease.addKeys(key);
                            }
                            return count.setKeys(count.getKeys() + 1).getKeys()
                                    < InspectedView.COUNTED_MAX;
                        });
        count.setAtLeast(!all);
        ByteString suffix = ByteString.copyFromUtf8("/" + Long.toString(id, 16));
        for (ByteString key : lease.getKeysList()) {
            if (key.endsWith(suffix)) {
                lease.addLocks(claim(key.substring(0, key.size() - suffix.size()), key));
            }
        }
        return lease.build();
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
