package io.lattice.statemachine.inspect;

import static io.lattice.statemachine.apply.Requests.command;
import static io.lattice.statemachine.apply.Requests.delete;
import static io.lattice.statemachine.apply.Requests.key;
import static io.lattice.statemachine.apply.Requests.put;
import static io.lattice.statemachine.apply.StoreDriver.KEYSPACE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lattice.proto.authpb.Permission;
import io.lattice.proto.command.AuthCommand;
import io.lattice.proto.command.Command;
import io.lattice.proto.etcdserverpb.AuthEnableRequest;
import io.lattice.proto.etcdserverpb.AuthRoleAddRequest;
import io.lattice.proto.etcdserverpb.AuthRoleGrantPermissionRequest;
import io.lattice.proto.etcdserverpb.AuthUserAddRequest;
import io.lattice.proto.etcdserverpb.AuthUserGrantRoleRequest;
import io.lattice.proto.inspect.BrowseRequest;
import io.lattice.proto.inspect.BrowseResponse;
import io.lattice.proto.inspect.ChangesRequest;
import io.lattice.proto.inspect.ChangesResponse;
import io.lattice.proto.inspect.HistoryRequest;
import io.lattice.proto.inspect.HistoryResponse;
import io.lattice.proto.inspect.RevisionChanges;
import io.lattice.proto.inspect.ScanPosition;
import io.lattice.statemachine.apply.StoreDriver;
import io.lattice.statemachine.auth.Requester;
import io.lattice.statemachine.mvcc.ReadView;
import io.lattice.statemachine.mvcc.SweepLimits;
import io.lattice.statemachine.txn.Caller;
import io.lattice.statemachine.txn.Outcome;
import io.lattice.statemachine.txn.RefusalException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// What a page does at its bounds, and what its position gives away.
final class PageBoundsTest {
    @TempDir Path root;

    private static <A> A read(
            StoreDriver driver,
            Caller caller,
            BooleanSupplier late,
            Function<InspectedView, A> reader) {
        try (ReadView view = driver.store().view()) {
            return reader.apply(new InspectedView(view, KEYSPACE, caller, new PageBudget(0, late)));
        }
    }

    private static void fill(StoreDriver driver, String prefix, int keys) {
        driver.apply(
                IntStream.range(0, keys).mapToObj(i -> command(put(prefix + i, "v"))).toList());
    }

    @Test
    void aPageHasAtMostAThousandRowsOrAboutAMebibyte() {
        try (StoreDriver driver = StoreDriver.create(root)) {
            fill(driver, "k", 1_001);
            for (int i = 0; i < 3; i++) {
                driver.apply(command(put("large", "x".repeat(600_000))));
            }

            BrowseResponse tree =
                    read(
                            driver,
                            Caller.UNKNOWN,
                            () -> false,
                            page -> TreePage.read(page, BrowseRequest.getDefaultInstance()));
            HistoryResponse history =
                    read(
                            driver,
                            Caller.UNKNOWN,
                            () -> false,
                            page ->
                                    HistoryPage.read(
                                            page,
                                            HistoryRequest.newBuilder()
                                                    .setKey(key("large"))
                                                    .build()));

            assertThat(tree.getEntriesCount()).isEqualTo(1_000);
            assertThat(history.getVersionsCount()).isEqualTo(2);
            assertThat(tree.hasNext() && history.hasNext()).isTrue();
        }
    }

    @Test
    void aScanOfAnOldRevisionEndsAmongKeysThatDidNotExistThen() {
        try (StoreDriver driver = StoreDriver.create(root)) {
            driver.apply(command(put("z", "v")));
            fill(driver, "later", 50);

            BrowseResponse tree =
                    read(
                            driver,
                            Caller.UNKNOWN,
                            () -> true,
                            page ->
                                    TreePage.read(
                                            page,
                                            BrowseRequest.newBuilder().setRevision(2).build()));

            assertThat(tree.getEntriesList()).isEmpty();
            assertThat(tree.getTotal().getAtLeast()).isTrue();
            assertThat(tree.getNext().getKey()).isEqualTo(key("later1"));
        }
    }

    /// Creates root, and a user who may read only the keys with the prefix `open/`.
    private static void enableUsers(StoreDriver driver) {
        List<AuthCommand.Builder> commands = new ArrayList<>();
        commands.add(
                AuthCommand.newBuilder()
                        .setRoleAdd(AuthRoleAddRequest.newBuilder().setName("reader")));
        commands.add(
                AuthCommand.newBuilder()
                        .setRoleGrantPermission(
                                AuthRoleGrantPermissionRequest.newBuilder()
                                        .setName("reader")
                                        .setPerm(
                                                Permission.newBuilder()
                                                        .setKey(key("open/"))
                                                        .setRangeEnd(key("open0")))));
        for (String user : List.of("root", "reader")) {
            commands.add(
                    AuthCommand.newBuilder()
                            .setUserAdd(
                                    AuthUserAddRequest.newBuilder()
                                            .setName(user)
                                            .setHashedPassword("AQ==")));
            commands.add(
                    AuthCommand.newBuilder()
                            .setUserGrantRole(
                                    AuthUserGrantRoleRequest.newBuilder()
                                            .setUser(user)
                                            .setRole(user)));
        }
        commands.add(AuthCommand.newBuilder().setEnable(AuthEnableRequest.getDefaultInstance()));
        assertThat(
                        driver.apply(
                                commands.stream()
                                        .map(auth ->
                                                Command.newBuilder()
                                                        .setKeyspace(KEYSPACE)
                                                        .setAuth(auth)
                                                        .build())
                                        .toList()))
                .allMatch(Outcome.Applied.class::isInstance);
    }

    @Test
    void aPositionNamesNoKeyThatTheClientMayNotRead() {
        try (StoreDriver driver = StoreDriver.create(root, new SweepLimits(2, 1, 1 << 20))) {
            fill(driver, "hidden/", 40);
            fill(driver, "open/", 3);
            driver.apply(command(delete("a", "z")));
            enableUsers(driver);
            assertThat(driver.isSweeping()).isTrue();
            Caller reader = auth -> new Requester("reader", auth.revision());
            ChangesRequest.Builder request = ChangesRequest.newBuilder().setPrefix(key("open/"));

            long deleted = 0;
            ChangesResponse page;
            do {
                AtomicInteger steps = new AtomicInteger();
                page =
                        read(
                                driver,
                                reader,
                                () -> steps.incrementAndGet() > 3,
                                view -> ChangesPage.read(view, request.build()));
                assertThat(page.toString()).doesNotContain("hidden");
                deleted +=
                        page.getChangesList().stream().mapToLong(RevisionChanges::getDeleted).sum();
                request.setFrom(page.getNext());
                if (request.getFrom().getRevision() == page.getRevisions().getLatest()) {
                    driver.step();
                }
            } while (page.hasNext());

            assertThat(deleted).isEqualTo(3);
            ChangesRequest forged =
                    request.setFrom(
                                    ScanPosition.newBuilder()
                                            .setRevision(3)
                                            .setSub(9)
                                            .setKey(key("hidden/2")))
                            .build();
            assertThatThrownBy(() ->
                            read(
                                    driver,
                                    reader,
                                    () -> false,
                                    view -> ChangesPage.read(view, forged)))
                    .isInstanceOf(RefusalException.class);
        }
    }
}
