package io.lattice.statemachine.auth;

import com.google.protobuf.ByteString;
import io.lattice.proto.authpb.Permission;
import io.lattice.proto.authpb.Role;
import java.util.List;

/// The effective key permissions of one user: the keys that it may read and write through all of
/// its roles combined. Instances are immutable.
public final class KeyAccess {
    private final boolean root;
    private final KeySpans readable;
    private final KeySpans writable;

    private KeyAccess(boolean root, KeySpans readable, KeySpans writable) {
        this.root = root;
        this.readable = readable;
        this.writable = writable;
    }

    static KeyAccess of(boolean root, List<Role> roles) {
        KeySpans.Builder readable = new KeySpans.Builder();
        KeySpans.Builder writable = new KeySpans.Builder();
        for (Role role : roles) {
            for (Permission permission : role.getKeyPermissionList()) {
                Permission.Type type = permission.getPermType();
                if (type == Permission.Type.READ || type == Permission.Type.READWRITE) {
                    readable.add(permission.getKey(), permission.getRangeEnd());
                }
                if (type == Permission.Type.WRITE || type == Permission.Type.READWRITE) {
                    writable.add(permission.getKey(), permission.getRangeEnd());
                }
            }
        }
        return new KeyAccess(root, readable.build(), writable.build());
    }

    /// Returns whether the user has the root role, which has all permissions.
    public boolean isRoot() {
        return root;
    }

    /// Returns whether the user may read every key of a range, given as in an etcd request.
    public boolean mayRead(ByteString key, ByteString rangeEnd) {
        return root || readable.cover(key, rangeEnd);
    }

    /// Returns whether the user may write every key of a range, given as in an etcd request.
    public boolean mayWrite(ByteString key, ByteString rangeEnd) {
        return root || writable.cover(key, rangeEnd);
    }

    /// Returns the keys that the user's permissions let it read. The role root needs none.
    public KeySpans readable() {
        return readable;
    }

    /// Returns the keys that the user's permissions let it write. The role root needs none.
    public KeySpans writable() {
        return writable;
    }

    int size() {
        return 1 + readable.size() + writable.size();
    }
}
