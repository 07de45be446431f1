package io.lattice.statemachine.backup;

import com.google.common.primitives.Longs;
import io.lattice.proto.authpb.Permission;
import io.lattice.proto.authpb.Role;
import io.lattice.proto.authpb.User;
import io.lattice.proto.etcdserverpb.AlarmResponse;
import io.lattice.proto.peer.EtcdVariant;
import io.lattice.statemachine.auth.AuthRecords;
import io.lattice.statemachine.auth.AuthState;
import io.lattice.statemachine.keyspace.LeaseClock;
import io.lattice.statemachine.lease.LeaseRecord;
import io.lattice.statemachine.mvcc.ReadView;
import io.lattice.statemachine.mvcc.StoreMetadata;
import io.lattice.statemachine.query.QueryExecutor;
import io.lattice.statemachine.storage.Cursor;
import io.lattice.statemachine.storage.Family;
import io.lattice.statemachine.storage.KeyCodec;
import io.lattice.statemachine.storage.RocksStore;
import io.lattice.statemachine.storage.StoreOptions;
import io.lattice.statemachine.storage.StoreReader;
import io.lattice.statemachine.storage.WriteBuffer;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.util.Arrays;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;

/// Separates a state that was converted from etcd into the *data*, which healthy members share, and
/// the *variant*, in which they may differ. Up to etcd 3.4, each member salted a password by itself
/// and could miscount the auth revision, and upgrades keep both. Each member also raises a TTL to its
/// own minimum. Lattice's replicas must be equal, so all members take one variant.
public final class EtcdVariants {
    private EtcdVariants() {}

    /// Returns the variant of a keyspace, and adds its data to a digest: the keys with their history,
    /// the IDs of the leases, and what the users may do.
    static EtcdVariant split(ReadView view, int keyspace, MessageDigest data) {
        AuthState auth = view.auth(keyspace);
        data.update(
                Longs.toByteArray(
                        new QueryExecutor(view).hashKv(keyspace, 0, () -> false).getHash()));
        data.update(Longs.toByteArray(view.revision(keyspace)));
        data.update(Longs.toByteArray(view.compactRevision(keyspace)));
        data.update((byte) (auth.enabled() ? 1 : 0));
        for (User user : auth.users()) {
            data.update(
                    User.newBuilder()
                            .setName(user.getName())
                            .addAllRoles(new TreeSet<>(user.getRolesList()))
                            .build()
                            .toByteArray());
        }
        for (Role role : auth.roles()) {
            data.update(role.toBuilder().clearKeyPermission().build().toByteArray());
            role.getKeyPermissionList().stream()
                    .map(Permission::toByteArray)
                    .sorted(Arrays::compare)
                    .forEach(data::update);
        }
        EtcdVariant.Builder variant =
                EtcdVariant.newBuilder()
                        .setAuthRevision(auth.revision())
                        .addAllUsers(auth.users())
                        .addAllRoles(auth.roles())
                        .addAllAlarms(view.alarms(keyspace));
        try (Cursor leases = leases(view.stored(), keyspace)) {
            for (; leases.valid(); leases.next()) {
                long ttl = LeaseRecord.decode(leases.value()).ttlSeconds();
                if (!Arrays.equals(leases.value(), fullLease(ttl))) {
                    throw new IllegalStateException(
                            "internal error: a converted lease must start with its full TTL");
                }
                data.update(leases.key());
                variant.addLeaseTtls(ttl);
            }
        }
        return variant.build();
    }

    /// Gives a store that is not open the variant of another member with the same data.
    public static void adopt(Path database, int keyspace, EtcdVariant variant) {
        try (RocksStore store = RocksStore.open(database, StoreOptions.defaults());
                Cursor leases = leases(store, keyspace)) {
            WriteBuffer buffer = store.newBuffer();
            AuthState own = StoreMetadata.load(store).keyspaces().get(keyspace).auth();
            if (own.revision() != variant.getAuthRevision()
                    || !own.users().equals(variant.getUsersList())
                    || !own.roles().equals(variant.getRolesList())) {
                AuthRecords.write(
                        buffer,
                        keyspace,
                        own,
                        AuthState.of(
                                own.enabled(),
                                variant.getAuthRevision(),
                                variant.getUsersList(),
                                variant.getRolesList()));
            }
            buffer.put(
                    Family.META,
                    KeyCodec.alarms(keyspace),
                    AlarmResponse.newBuilder()
                            .addAllAlarms(variant.getAlarmsList())
                            .build()
                            .toByteArray());
            for (long ttl : variant.getLeaseTtlsList()) {
                if (LeaseRecord.decode(leases.value()).ttlSeconds() != ttl) {
                    buffer.put(Family.LEASES, leases.key(), fullLease(ttl));
                }
                leases.next();
            }
            store.write(buffer);
            store.flush();
        }
    }

    private static Cursor leases(StoreReader store, int keyspace) {
        return store.cursor(
                Family.LEASES, KeyCodec.keyspaceStart(keyspace), KeyCodec.keyspaceEnd(keyspace));
    }

    private static byte[] fullLease(long ttlSeconds) {
        return new LeaseRecord(
                        ttlSeconds,
                        LeaseClock.START.deadlineMs(TimeUnit.SECONDS.toMillis(ttlSeconds)))
                .encode();
    }
}
