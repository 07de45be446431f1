package io.lattice.statemachine.apply;

import static io.lattice.statemachine.apply.Requests.command;
import static io.lattice.statemachine.apply.Requests.del;
import static io.lattice.statemachine.apply.Requests.key;
import static io.lattice.statemachine.apply.Requests.nested;
import static io.lattice.statemachine.apply.Requests.op;
import static io.lattice.statemachine.apply.Requests.put;
import static io.lattice.statemachine.apply.Requests.range;
import static io.lattice.statemachine.apply.Requests.success;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lattice.proto.authpb.Permission;
import io.lattice.proto.command.AuthCommand;
import io.lattice.proto.command.Command;
import io.lattice.proto.command.Login;
import io.lattice.proto.command.Requester;
import io.lattice.proto.etcdserverpb.AuthDisableRequest;
import io.lattice.proto.etcdserverpb.AuthEnableRequest;
import io.lattice.proto.etcdserverpb.AuthRoleAddRequest;
import io.lattice.proto.etcdserverpb.AuthRoleDeleteRequest;
import io.lattice.proto.etcdserverpb.AuthRoleGrantPermissionRequest;
import io.lattice.proto.etcdserverpb.AuthUserAddRequest;
import io.lattice.proto.etcdserverpb.AuthUserDeleteRequest;
import io.lattice.proto.etcdserverpb.AuthUserGrantRoleRequest;
import io.lattice.proto.etcdserverpb.LeaseGrantRequest;
import io.lattice.proto.etcdserverpb.LeaseRevokeRequest;
import io.lattice.proto.etcdserverpb.PutRequest;
import io.lattice.statemachine.auth.AuthState;
import io.lattice.statemachine.mvcc.ReadView;
import io.lattice.statemachine.query.QueryExecutor;
import io.lattice.statemachine.txn.Outcome;
import io.lattice.statemachine.txn.Refusal;
import io.lattice.statemachine.txn.RefusalException;
import io.lattice.statemachine.txn.ResponseHeaders;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Base64;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Users and roles decide over commands and reads, survive crashes, and are one tenant's.
class AuthTest {
    private static final int OTHER_KEYSPACE = 99;

    @TempDir Path root;

    @Test
    void aKeyspaceWithoutUsersLetsEverybodyIn() {
        try (StoreDriver driver = StoreDriver.create(root)) {
            assertThat(driver.apply(command(put("a", "1")))).isInstanceOf(Outcome.Applied.class);

            AuthState auth = auth(driver);

            assertThat(auth.enabled()).isFalse();
            assertThat(auth.revision()).isEqualTo(1);
        }
    }

    @Test
    void usersMayDoWhatTheirRolesSay() {
        try (StoreDriver driver = StoreDriver.create(root)) {
            prepare(driver);

            assertThat(as(driver, "ann", command(put("a1", "1"))))
                    .isInstanceOf(Outcome.Applied.class);
            assertThat(as(driver, "ann", command(put("b", "1")))).isEqualTo(denied());
            assertThat(driver.apply(command(put("a1", "1"))))
                    .isEqualTo(refused(Refusal.USER_EMPTY));
            assertThat(as(driver, "eve", command(put("a1", "1")))).isEqualTo(denied());
            assertThat(as(driver, "root", command(put("b", "1"))))
                    .isInstanceOf(Outcome.Applied.class);
        }
    }

    @Test
    void transactionsAreCheckedOnBothWaysAndThroughNesting() {
        try (StoreDriver driver = StoreDriver.create(root)) {
            prepare(driver);

            assertThat(as(driver, "ann", command(success(op(put("a", "1")), del("a", "b")))))
                    .isInstanceOf(Outcome.Applied.class);
            assertThat(as(driver, "ann", command(success(nested(success(op(put("b", "1"))))))))
                    .isEqualTo(denied());
            assertThat(
                            as(
                                    driver,
                                    "ann",
                                    command(
                                            success(op(put("a", "1"))).toBuilder()
                                                    .addFailure(op(range("b")))
                                                    .build())))
                    .isEqualTo(denied());
        }
    }

    @Test
    void aRequestFromBeforeTheLastChangeIsRefused() {
        try (StoreDriver driver = StoreDriver.create(root)) {
            prepare(driver);
            long before = auth(driver).revision();
            as(driver, "root", change(AuthCommand.newBuilder().setRoleAdd(role("new"))));

            assertThat(driver.apply(signed("ann", before, command(put("a", "1")))))
                    .isEqualTo(refused(Refusal.OLD_AUTH_REVISION));
        }
    }

    @Test
    void aLeaseIsForThoseWhoMayWriteAllItsKeys() {
        try (StoreDriver driver = StoreDriver.create(root)) {
            prepare(driver);
            as(driver, "ann", grant(7));

            assertThat(as(driver, "ann", attach("a1", 7))).isInstanceOf(Outcome.Applied.class);
            assertThat(as(driver, "ann", attach("a2", 7))).isInstanceOf(Outcome.Applied.class);
            assertThat(as(driver, "bob", attach("b", 7))).isEqualTo(denied());
            assertThat(as(driver, "bob", revoke(7))).isEqualTo(denied());
            // Now there is a key that ann may not write.
            as(driver, "root", attach("b", 7));
            assertThat(as(driver, "ann", attach("a3", 7))).isEqualTo(denied());
            assertThat(as(driver, "ann", revoke(7))).isEqualTo(denied());
            assertThat(as(driver, "root", attach("a4", 7))).isInstanceOf(Outcome.Applied.class);
            assertThat(as(driver, "ann", attach("a3", 7))).isEqualTo(denied());
            as(driver, "root", command(put("b", "without a lease")));
            assertThat(as(driver, "ann", revoke(7))).isInstanceOf(Outcome.Applied.class);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"0", "b", "b5", "d", "z"})
    void oneForbiddenKeyIsFoundAmongTheSpansThatAreSkipped(String forbidden) {
        try (StoreDriver driver = StoreDriver.create(root)) {
            prepare(driver);
            as(driver, "root", change(AuthCommand.newBuilder().setRoleAdd(role("c"))));
            as(driver, "root", change(grantPermission("c")));
            as(driver, "root", change(grantRole("ann", "c")));
            as(driver, "root", grant(7));
            for (String key : List.of("a", "a1", "a2", "c", "c1", forbidden)) {
                as(driver, "root", attach(key, 7));
            }

            assertThat(as(driver, "ann", revoke(7))).isEqualTo(denied());

            as(driver, "root", command(put(forbidden, "without a lease")));
            assertThat(as(driver, "ann", revoke(7))).isInstanceOf(Outcome.Applied.class);
        }
    }

    /// A replica that has just started doesn't remember who may write the keys of a lease.
    @Test
    void whatIsRememberedOfALeaseDecidesNothing() throws IOException {
        try (StoreDriver driver = StoreDriver.create(root.resolve("a"))) {
            prepare(driver);
            long before = auth(driver).revision();
            as(driver, "root", change(AuthCommand.newBuilder().setRoleAdd(role("new"))));
            as(driver, "ann", grant(7));
            as(driver, "ann", attach("a1", 7));
            as(driver, "ann", attach("a2", 7));
            Command late = signed("ann", before, revoke(7));
            Outcome remembering = driver.apply(late);

            driver.crash();

            assertThat(remembering).isEqualTo(refused(Refusal.OLD_AUTH_REVISION));
            assertThat(driver.apply(late)).isEqualTo(remembering);
        }
    }

    @Test
    void readsAreCheckedByTheStateThatAnswers() {
        try (StoreDriver driver = StoreDriver.create(root)) {
            prepare(driver);
            as(driver, "root", command(put("a", "1")));

            try (ReadView view = driver.store().view()) {
                QueryExecutor ann =
                        new QueryExecutor(
                                view,
                                ResponseHeaders.REVISION_ONLY,
                                auth ->
                                        new io.lattice.statemachine.auth.Requester(
                                                "ann", auth.revision()));

                assertThat(ann.range(StoreDriver.KEYSPACE, range("a")).getCount()).isEqualTo(1);
                assertThatThrownBy(() -> ann.range(StoreDriver.KEYSPACE, range("a", "c")))
                        .isInstanceOf(RefusalException.class)
                        .hasMessage("etcdserver: permission denied");
                assertThatThrownBy(() ->
                                new QueryExecutor(view).range(StoreDriver.KEYSPACE, range("a")))
                        .hasMessage("etcdserver: user name is empty");
                assertThat(new QueryExecutor(view).range(OTHER_KEYSPACE, range("a")).getCount())
                        .isZero();
            }
        }
    }

    @Test
    void usersAndRolesSurviveCrashesAndCheckpoints() throws IOException {
        try (StoreDriver driver = StoreDriver.create(root)) {
            prepare(driver);
            as(driver, "root", change(AuthCommand.newBuilder().setRoleAdd(role("gone"))));
            driver.store().flush();
            as(driver, "root", deleteRole("gone"));
            as(driver, "root", deleteUser("bob"));
            AuthState before = auth(driver);

            driver.switchToCheckpoint();
            driver.crash();

            AuthState after = auth(driver);
            assertThat(after.enabled()).isTrue();
            assertThat(after.revision()).isEqualTo(before.revision());
            assertThat(after.users()).isEqualTo(before.users()).hasSize(2);
            assertThat(after.roles()).isEqualTo(before.roles()).hasSize(2);
            assertThat(as(driver, "ann", command(put("b", "1")))).isEqualTo(denied());
        }
    }

    @Test
    void aLoginNeedsThePasswordToHaveBeenRightJustNow() {
        try (StoreDriver driver = StoreDriver.create(root)) {
            prepare(driver);
            long revision = auth(driver).revision();

            assertThat(driver.apply(login("ann", revision - 1)))
                    .isEqualTo(refused(Refusal.OLD_AUTH_REVISION));
            assertThat(driver.apply(login("ann", revision))).isInstanceOf(Outcome.Applied.class);
            as(driver, "root", change(disabling()));
            assertThat(driver.apply(login("ann", revision + 1)))
                    .isEqualTo(refused(Refusal.AUTH_NOT_ENABLED));
        }
    }

    @Test
    void usersAreBounded() {
        try (StoreDriver driver = StoreDriver.create(root)) {
            Outcome last = new Outcome.Refused(Refusal.EMPTY_KEY);
            int added = 0;
            while (added < 20) {
                last = driver.apply(change(addUser(added + "x".repeat(1 << 20))));
                if (last instanceof Outcome.Refused) {
                    break;
                }
                added++;
            }

            assertThat(last).isEqualTo(refused(Refusal.NO_SPACE));
            assertThat(added).isEqualTo(15);
        }
    }

    /// Turns checking on. `ann` may do all with what begins with "a", `bob` with "b".
    private static void prepare(StoreDriver driver) {
        driver.apply(change(addUser("root")));
        driver.apply(change(grantRole("root", "root")));
        for (String user : List.of("ann", "bob")) {
            String start = user.substring(0, 1);
            driver.apply(change(addUser(user)));
            driver.apply(change(AuthCommand.newBuilder().setRoleAdd(role(start))));
            driver.apply(change(grantPermission(start)));
            driver.apply(change(grantRole(user, start)));
        }
        assertThat(
                        driver.apply(
                                change(
                                        AuthCommand.newBuilder()
                                                .setEnable(
                                                        AuthEnableRequest.getDefaultInstance()))))
                .isInstanceOf(Outcome.Applied.class);
    }

    private static AuthCommand.Builder disabling() {
        return AuthCommand.newBuilder().setDisable(AuthDisableRequest.getDefaultInstance());
    }

    private static AuthState auth(StoreDriver driver) {
        return driver.store().keyspaces().get(StoreDriver.KEYSPACE).auth();
    }

    private static Outcome as(StoreDriver driver, String user, Command command) {
        return driver.apply(signed(user, auth(driver).revision(), command));
    }

    private static Command signed(String user, long revision, Command command) {
        return command.toBuilder()
                .setRequester(Requester.newBuilder().setName(user).setAuthRevision(revision))
                .build();
    }

    private static Outcome denied() {
        return refused(Refusal.PERMISSION_DENIED);
    }

    private static Outcome refused(Refusal refusal) {
        return new Outcome.Refused(refusal);
    }

    private static Command change(AuthCommand.Builder command) {
        return Command.newBuilder().setKeyspace(StoreDriver.KEYSPACE).setAuth(command).build();
    }

    private static AuthCommand.Builder addUser(String name) {
        return AuthCommand.newBuilder()
                .setUserAdd(
                        AuthUserAddRequest.newBuilder()
                                .setName(name)
                                .setHashedPassword(
                                        Base64.getEncoder().encodeToString(new byte[] {1})));
    }

    private static Command deleteUser(String name) {
        return change(
                AuthCommand.newBuilder()
                        .setUserDelete(AuthUserDeleteRequest.newBuilder().setName(name)));
    }

    private static AuthRoleAddRequest role(String name) {
        return AuthRoleAddRequest.newBuilder().setName(name).build();
    }

    private static Command deleteRole(String name) {
        return change(
                AuthCommand.newBuilder()
                        .setRoleDelete(AuthRoleDeleteRequest.newBuilder().setRole(name)));
    }

    private static AuthCommand.Builder grantRole(String user, String role) {
        return AuthCommand.newBuilder()
                .setUserGrantRole(
                        AuthUserGrantRoleRequest.newBuilder().setUser(user).setRole(role));
    }

    private static AuthCommand.Builder grantPermission(String start) {
        return AuthCommand.newBuilder()
                .setRoleGrantPermission(
                        AuthRoleGrantPermissionRequest.newBuilder()
                                .setName(start)
                                .setPerm(
                                        Permission.newBuilder()
                                                .setKey(key(start))
                                                .setRangeEnd(key("" + (char) (start.charAt(0) + 1)))
                                                .setPermType(Permission.Type.READWRITE)));
    }

    private static Command login(String user, long revision) {
        return change(
                AuthCommand.newBuilder()
                        .setLogin(
                                Login.newBuilder()
                                        .setUser(user)
                                        .setTokenPrefix("abc")
                                        .setAuthRevision(revision)));
    }

    private static Command grant(long lease) {
        return Command.newBuilder()
                .setKeyspace(StoreDriver.KEYSPACE)
                .setLeaseGrant(LeaseGrantRequest.newBuilder().setID(lease).setTTL(60))
                .build();
    }

    private static Command revoke(long lease) {
        return Command.newBuilder()
                .setKeyspace(StoreDriver.KEYSPACE)
                .setLeaseRevoke(LeaseRevokeRequest.newBuilder().setID(lease))
                .build();
    }

    private static Command attach(String key, long lease) {
        return command(PutRequest.newBuilder().setKey(key(key)).setLease(lease).build());
    }
}
