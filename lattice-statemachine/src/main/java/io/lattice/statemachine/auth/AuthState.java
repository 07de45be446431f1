package io.lattice.statemachine.auth;

import com.google.protobuf.ByteString;
import io.lattice.proto.authpb.Role;
import io.lattice.proto.authpb.User;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/// One tenant's users and roles, and whether authentication is enabled. Instances are immutable.
/// Each change returns another instance with the next auth revision, except that enabling
/// authentication keeps the revision. The auth revision is a counter of these changes, separate
/// from the revision of the keys. It reveals that a request was authenticated before the latest
/// change.
///
/// Each instance computes a user's effective key permissions on first use and caches them.
public final class AuthState {
    /// The name of the user that must exist to enable authentication, and of the role that has all
    /// permissions.
    public static final String ROOT = "root";

    /// The state of a tenant whose users and roles have never been changed.
    public static final AuthState EMPTY = new AuthState(false, 1, Map.of(), Map.of());

    private static final Comparator<ByteString> BYTE_ORDER =
            ByteString.unsignedLexicographicalComparator();

    /// Orders names as etcd does, by their UTF-8 bytes.
    public static final Comparator<String> NAME_ORDER =
            Comparator.comparing(ByteString::copyFromUtf8, BYTE_ORDER);

    /// The approximate heap overhead of one user, in addition to its names and password hash.
    private static final int USER_BYTES = 256;

    private static final int ROLE_BYTES = 256;
    private static final int PERMISSION_BYTES = 128;

    /// The permission cache holds one key range per this many bytes of users and roles, within
    /// fixed bounds. The limit on those bytes therefore also bounds the cache.
    private static final int BYTES_PER_KEPT = 16;

    private static final int KEPT_MIN = 10_000;
    private static final int KEPT_MAX = 1_000_000;

    private final boolean enabled;
    private final long revision;
    private final Map<String, User> users;
    private final Map<String, Role> roles;
    private final Map<String, KeyAccess> access = new ConcurrentHashMap<>();
    private final AtomicLong kept = new AtomicLong();
    private final long bytes;

    private AuthState(
            boolean enabled, long revision, Map<String, User> users, Map<String, Role> roles) {
        this.enabled = enabled;
        this.revision = revision;
        this.users = users;
        this.roles = roles;
        this.bytes = measure(users, roles);
    }

    /// Creates a state from users and roles that were stored by Lattice or by etcd.
    public static AuthState of(
            boolean enabled, long revision, Collection<User> users, Collection<Role> roles) {
        Map<String, User> usersByName = new HashMap<>();
        users.forEach(user -> usersByName.put(user.getName().toStringUtf8(), user));
        Map<String, Role> rolesByName = new HashMap<>();
        roles.forEach(role -> rolesByName.put(role.getName().toStringUtf8(), role));
        return new AuthState(enabled, revision, usersByName, rolesByName);
    }

    /// Returns whether authentication is enabled, so that clients must identify themselves and may
    /// do only what their roles allow.
    public boolean enabled() {
        return enabled;
    }

    /// Returns the auth revision, which increases with each change except [#enable()].
    public long revision() {
        return revision;
    }

    /// Returns a user, including its password hash, or null if the user does not exist.
    public @Nullable User user(String name) {
        return users.get(name);
    }

    /// Returns a role, or null if it does not exist.
    public @Nullable Role role(String name) {
        return roles.get(name);
    }

    /// Returns all users, ordered by name.
    public List<User> users() {
        return users.values().stream()
                .sorted(Comparator.comparing(User::getName, BYTE_ORDER))
                .toList();
    }

    /// Returns all roles, ordered by name.
    public List<Role> roles() {
        return roles.values().stream()
                .sorted(Comparator.comparing(Role::getName, BYTE_ORDER))
                .toList();
    }

    Map<String, User> usersByName() {
        return users;
    }

    Map<String, Role> rolesByName() {
        return roles;
    }

    /// Returns a user's effective key permissions, or null if the user does not exist.
    public @Nullable KeyAccess access(String name) {
        KeyAccess known = access.get(name);
        if (known != null) {
            return known;
        }
        User user = users.get(name);
        if (user == null) {
            return null;
        }
        List<Role> granted = new ArrayList<>();
        for (String role : user.getRolesList()) {
            Role found = roles.get(role);
            if (found != null) {
                granted.add(found);
            }
        }
        KeyAccess made = KeyAccess.of(user.getRolesList().contains(ROOT), granted);
        if (kept.addAndGet(made.size()) > Math.clamp(bytes / BYTES_PER_KEPT, KEPT_MIN, KEPT_MAX)) {
            access.clear();
            kept.set(made.size());
        }
        access.put(name, made);
        return made;
    }

    /// Returns the approximate heap size of the users and roles in bytes. The result is the same on
    /// every replica.
    public long bytes() {
        return bytes;
    }

    private static long measure(Map<String, User> users, Map<String, Role> roles) {
        long bytes = 0;
        for (User user : users.values()) {
            bytes += USER_BYTES + user.getSerializedSize();
        }
        for (Role role : roles.values()) {
            bytes +=
                    ROLE_BYTES
                            + role.getSerializedSize()
                            + (long) PERMISSION_BYTES * role.getKeyPermissionCount();
        }
        return bytes;
    }

    /// Returns a copy with authentication enabled. The auth revision does not change.
    public AuthState enable() {
        return new AuthState(true, revision, users, roles);
    }

    /// Returns a copy with authentication disabled.
    public AuthState disable() {
        return new AuthState(false, revision + 1, users, roles);
    }

    /// Returns a copy with the user added. It replaces any user of the same name.
    public AuthState with(User user) {
        Map<String, User> changed = new HashMap<>(users);
        changed.put(user.getName().toStringUtf8(), user);
        return new AuthState(enabled, revision + 1, changed, roles);
    }

    /// Returns a copy without the named user.
    public AuthState withoutUser(String name) {
        Map<String, User> changed = new HashMap<>(users);
        changed.remove(name);
        return new AuthState(enabled, revision + 1, changed, roles);
    }

    /// Returns a copy with the role added. It replaces any role of the same name.
    public AuthState with(Role role) {
        Map<String, Role> changed = new HashMap<>(roles);
        changed.put(role.getName().toStringUtf8(), role);
        return new AuthState(enabled, revision + 1, users, changed);
    }

    /// Returns a copy in which the named role is deleted and revoked from all users.
    public AuthState withoutRole(String name) {
        Map<String, Role> changed = new HashMap<>(roles);
        changed.remove(name);
        Map<String, User> fewer = new HashMap<>(users);
        fewer.replaceAll((_, user) -> withoutRole(user, name));
        return new AuthState(enabled, revision + 1, fewer, changed);
    }

    /// Returns the user with the role revoked, or the same object if the user does not have the
    /// role.
    public static User withoutRole(User user, String role) {
        if (!user.getRolesList().contains(role)) {
            return user;
        }
        return user.toBuilder()
                .clearRoles()
                .addAllRoles(user.getRolesList().stream().filter(r -> !r.equals(role)).toList())
                .build();
    }
}
