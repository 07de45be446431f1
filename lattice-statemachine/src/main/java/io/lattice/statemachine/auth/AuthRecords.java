package io.lattice.statemachine.auth;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.MessageLite;
import io.lattice.proto.authpb.Role;
import io.lattice.proto.authpb.User;
import io.lattice.proto.store.AuthMark;
import io.lattice.statemachine.storage.Family;
import io.lattice.statemachine.storage.KeyCodec;
import io.lattice.statemachine.storage.StorageException;
import io.lattice.statemachine.storage.WriteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Function;

/// Stores and loads the users and roles of a keyspace (one tenant's data) in RocksDB's `meta`
/// column family. There is one entry per user, one per role, and one that holds the auth revision
/// and whether authentication is enabled.
public final class AuthRecords {
    private AuthRecords() {}

    /// Adds the differences between two auth states to a write batch.
    public static void write(WriteBuffer buffer, int keyspace, AuthState before, AuthState after) {
        buffer.put(
                Family.META,
                KeyCodec.authMark(keyspace),
                AuthMark.newBuilder()
                        .setEnabled(after.enabled())
                        .setRevision(after.revision())
                        .build()
                        .toByteArray());
        write(
                buffer,
                before.usersByName(),
                after.usersByName(),
                name -> KeyCodec.authUser(keyspace, name));
        write(
                buffer,
                before.rolesByName(),
                after.rolesByName(),
                name -> KeyCodec.authRole(keyspace, name));
    }

    private static <T extends MessageLite> void write(
            WriteBuffer buffer,
            Map<String, T> before,
            Map<String, T> after,
            Function<String, byte[]> key) {
        if (before.equals(after)) {
            return;
        }
        after.forEach((name, value) -> {
            if (!value.equals(before.get(name))) {
                buffer.put(Family.META, key.apply(name), value.toByteArray());
            }
        });
        for (String name : before.keySet()) {
            if (!after.containsKey(name)) {
                buffer.delete(Family.META, key.apply(name));
            }
        }
    }

    /// Rebuilds the [AuthState] of one keyspace from its stored entries.
    public static final class Loader {
        private AuthMark mark = AuthMark.newBuilder().setRevision(1).build();
        private final List<User> users = new ArrayList<>();
        private final List<Role> roles = new ArrayList<>();

        /// Adds a stored entry whose key satisfies [KeyCodec#isAuth].
        public void accept(byte[] key, byte[] value) {
            if (KeyCodec.isAuthUser(key)) {
                users.add(parse(() -> User.parseFrom(value)));
            } else if (KeyCodec.isAuthRole(key)) {
                roles.add(parse(() -> Role.parseFrom(value)));
            } else {
                mark = parse(() -> AuthMark.parseFrom(value));
            }
        }

        /// Returns the auth state that the added entries describe.
        public AuthState load() {
            return AuthState.of(mark.getEnabled(), mark.getRevision(), users, roles);
        }

        private interface Parser<T> {
            T parse() throws InvalidProtocolBufferException;
        }

        private static <T> T parse(Parser<T> parser) {
            try {
                return parser.parse();
            } catch (InvalidProtocolBufferException e) {
                throw new StorageException("the store is damaged: a user or role doesn't parse", e);
            }
        }
    }
}
