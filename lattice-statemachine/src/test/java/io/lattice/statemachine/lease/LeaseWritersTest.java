package io.lattice.statemachine.lease;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.lattice.proto.authpb.Permission;
import io.lattice.proto.authpb.Role;
import io.lattice.proto.authpb.User;
import io.lattice.statemachine.auth.AuthState;
import io.lattice.statemachine.auth.Requester;
import io.lattice.statemachine.storage.KeyCodec;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class LeaseWritersTest {
    private static final LeaseId LEASE = new LeaseId(1, 5);
    private static final AuthState AUTH =
            AuthState.of(
                    true,
                    7,
                    List.of(user("ann", "ab"), user("bob", "ab", "c"), user("eve", "c")),
                    List.of(role("ab", "a", "c"), role("c", "c", "d")));

    private final LeaseWriters writers = new LeaseWriters();

    private static ByteString text(String text) {
        return ByteString.copyFromUtf8(text);
    }

    private static User user(String name, String... roles) {
        return User.newBuilder().setName(text(name)).addAllRoles(List.of(roles)).build();
    }

    private static Role role(String name, String from, String to) {
        return Role.newBuilder()
                .setName(text(name))
                .addKeyPermission(
                        Permission.newBuilder()
                                .setPermType(Permission.Type.WRITE)
                                .setKey(text(from))
                                .setRangeEnd(text(to)))
                .build();
    }

    /// As a put does whose user was found to be allowed to.
    private void attach(String user, String key) {
        as(user);
        if (!writers.isKnown(LEASE)) {
            writers.note(LEASE);
        }
        writers.attached(LEASE, KeyCodec.current(LEASE.keyspace(), text(key)));
    }

    private void as(String user) {
        writers.attachAs(new Requester(user, AUTH.revision()), AUTH);
    }

    private boolean isKnown(String user) {
        as(user);
        return writers.isKnown(LEASE);
    }

    @Test
    void usersThatTakeTurnsStayKnown() {
        attach("ann", "a");
        attach("bob", "b");

        assertThat(isKnown("ann")).isTrue();
        assertThat(isKnown("bob")).isTrue();
        assertThat(isKnown("eve")).isFalse();
    }

    @Test
    void whoMayNotWriteANewKeyIsForgotten() {
        attach("ann", "a");
        attach("bob", "c");

        assertThat(isKnown("ann")).isFalse();
        assertThat(isKnown("bob")).isTrue();
    }

    @Test
    void everybodyIsForgottenWhenAKeyComesWhileUsersDoNotCount() {
        attach("ann", "a");

        writers.attachAs(Requester.NOBODY, AUTH.disable());
        writers.attached(LEASE, KeyCodec.current(LEASE.keyspace(), text("a")));

        assertThat(isKnown("ann")).isFalse();
    }

    @Test
    void onlySoManyLeasesAreKnown() {
        attach("ann", "a");

        IntStream.range(100, 1_100).forEach(id -> writers.note(new LeaseId(1, id)));

        assertThat(isKnown("ann")).isFalse();
    }

    @Test
    void onlySoManyAreKnown() {
        List<User> many = IntStream.range(0, 20).mapToObj(i -> user("user" + i, "ab")).toList();
        AuthState auth = AuthState.of(true, 7, many, List.of(role("ab", "a", "c")));

        for (int i = 0; i < many.size(); i++) {
            writers.attachAs(new Requester("user" + i, 7), auth);
            writers.note(LEASE);
        }

        assertThat(isKnown("user0")).isFalse();
        assertThat(isKnown("user19")).isTrue();
    }
}
