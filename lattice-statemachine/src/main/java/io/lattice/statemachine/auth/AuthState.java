package io.lattice.statemachine.auth;

import com.google.protobuf.ByteString;
import io.lattice.proto.authpb.Role;
import io.lattice.proto.authpb.User;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/// One tenant's users and roles, and whether they count. Immutable: each change makes another one, at the next auth revision.
/// What a user may do is worked out once for each of them.
public final class AuthState {
    /// The name of the user that has to exist, and of the role that may do everything.
    public static final String ROOT = "root";

    /// Of a keyspace in which nobody has changed a user or role.
    public static final AuthState EMPTY = new AuthState(false, 1, Map.of(), Map.of());

    private static final Comparator<ByteString> BYTE_ORDER =
            ByteString.unsignedLexicographicalComparator();

    /// Names in etcd's order.
    public static final Comparator<String> NAME_ORDER =
            Comparator.comparing(ByteString::copyFromUtf8, BYTE_ORDER);

    /// What one takes in memory beside its text and hash, roughly.
    private static final int USER_BYTES = 256;

    private static final int ROLE_BYTES = 256;
    private static final int PERMISSION_BYTES = 128;

    /// Ranges that are kept worked out: one for so many bytes of users and roles, within bounds. So
    /// the limit on those bytes bounds this memory too.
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

    /// Users and roles as they were stored, by this store or an etcd.
    public static AuthState of(
            boolean enabled, long revision, Collection<User> users, Collection<Role> roles) {
        Map<String, User> usersByName = new HashMap<>();
        users.forEach(user -> usersByName.put(user.getName().toStringUtf8(), user));
        Map<String, Role> rolesByName = new HashMap<>();
        roles.forEach(role -> rolesByName.put(role.getName().toStringUtf8(), role));
        return new AuthState(enabled, revision, usersByName, rolesByName);
    }

    /// Whether users have to say who they are, and may do only what their roles allow.
    public boolean enabled() {
        return enabled;
    }

    /// Rises with each change.
    public long revision() {
        return revision;
    }

    /// A user, with the hash of its password; null if it doesn't exist.
    public @Nullable User user(String name) {
        return users.get(name);
    }

    /// A role, null if it doesn't exist.
    public @Nullable Role role(String name) {
        return roles.get(name);
    }

    /// All users in the order of their names.
    public List<User> users() {
        return users.values().stream()
                .sorted(Comparator.comparing(User::getName, BYTE_ORDER))
                .toList();
    }

    /// All roles in the order of their names.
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

    /// What a user may do with keys; null if it doesn't exist.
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

    /// Bytes that users and roles take in memory, roughly, and the same on every replica.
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

    /// Returns whether a user has lost something since an earlier state: its account, its password,
    /// a role, or a permission of one of its roles.
    public boolean hasRestricted(String name, AuthState earlier) {
        User before = earlier.user(name);
        User now = user(name);
        if (before == null) {
            return false;
        }
        if (now == null || !now.getPassword().equals(before.getPassword())) {
            return true;
        }
        return !now.getRolesList().contains(ROOT)
                && before.getRolesList().stream()
                        .anyMatch(role ->
                                !now.getRolesList().contains(role) || hasNarrowed(role, earlier));
    }

    private boolean hasNarrowed(String name, AuthState earlier) {
        Role before = earlier.role(name);
        Role now = role(name);
        return before != null
                && !before.equals(now)
                && (now == null
                        || !new HashSet<>(now.getKeyPermissionList())
                                .containsAll(before.getKeyPermissionList()));
    }

    /// Makes users and roles count. No new auth revision.
    public AuthState enable() {
        return new AuthState(true, revision, users, roles);
    }

    /// Makes users and roles count no more.
    public AuthState disable() {
        return new AuthState(false, revision + 1, users, roles);
    }

    /// With a new or another user of a name.
    public AuthState with(User user) {
        Map<String, User> changed = new HashMap<>(users);
        changed.put(user.getName().toStringUtf8(), user);
        return new AuthState(enabled, revision + 1, changed, roles);
    }

    /// Without a user.
    public AuthState withoutUser(String name) {
        Map<String, User> changed = new HashMap<>(users);
        changed.remove(name);
        return new AuthState(enabled, revision + 1, changed, roles);
    }

    /// With a new or another role of a name.
    public AuthState with(Role role) {
        Map<String, Role> changed = new HashMap<>(roles);
        changed.put(role.getName().toStringUtf8(), role);
        return new AuthState(enabled, revision + 1, users, changed);
    }

    /// Without a role, which is taken from all users.
    public AuthState withoutRole(String name) {
        Map<String, Role> changed = new HashMap<>(roles);
        changed.remove(name);
        Map<String, User> fewer = new HashMap<>(users);
        fewer.replaceAll((_, user) -> withoutRole(user, name));
        return new AuthState(enabled, revision + 1, fewer, changed);
    }

    /// A user without a role; itself if it doesn't have it.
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
