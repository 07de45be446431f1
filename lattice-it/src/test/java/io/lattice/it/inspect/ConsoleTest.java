package io.lattice.it.inspect;

import static io.lattice.it.GrownCluster.bytes;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.lattice.it.Clusters;
import io.lattice.it.GrownCluster;
import io.lattice.it.cluster.Await;
import io.lattice.it.cluster.Command;
import io.lattice.it.cluster.LatticeKind;
import io.lattice.it.cluster.TestCluster;
import io.lattice.it.cluster.Tools;
import io.lattice.it.watch.WatchRecorder;
import io.lattice.proto.admin.AdminGrpc;
import io.lattice.proto.admin.BackupStatusRequest;
import io.lattice.proto.admin.TenantBackup;
import io.lattice.proto.etcdserverpb.LeaseGrantRequest;
import io.lattice.proto.etcdserverpb.LeaseGrpc;
import io.lattice.proto.etcdserverpb.WatchCreateRequest;
import io.lattice.proto.mvccpb.KeyValue;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.ZoneId;
import java.time.ZonedDateTime;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.openqa.selenium.Keys;

/// Chromium walks through the console against three nodes. The screenshots of all pages go to `target/screenshots`.
@Tag("faults")
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class ConsoleTest {
    @RegisterExtension static final Clusters CLUSTERS = new Clusters();

    private static final Path SCREENSHOTS = Path.of("target/screenshots").toAbsolutePath();

    private static TestCluster cluster;
    private static SampleData data;
    private static ConsoleProcess console;
    private static Browser browser;

    @BeforeAll
    static void start() throws IOException {
        cluster =
                CLUSTERS.plain(
                        "console",
                        new LatticeKind(
                                LatticeKind.PATIENT_NODES
                                        + "[backup]\nto = \"%s\"\n"
                                                .formatted(CLUSTERS.directory("backup"))),
                        3);
        awaitTimes();
        data = new SampleData(cluster.client(1));
        data.fill();
        console =
                ConsoleProcess.start(
                        cluster, CLUSTERS.directory("console").resolve("console.log"), "--write");
        browser = new Browser(CLUSTERS.directory("profile"));
        browser.open(console.link().toString());
    }

    /// Revisions have times from the feature level on that also allows backups.
    private static void awaitTimes() {
        var admin = AdminGrpc.newBlockingStub(cluster.client(1).channel());
        Await.until(
                "revisions get times",
                Duration.ofMinutes(1),
                () ->
                        admin.backupStatus(BackupStatusRequest.getDefaultInstance())
                                        .getTenants(0)
                                        .getState()
                                != TenantBackup.State.WAITING_FOR_UPGRADE,
                cluster::logTails);
    }

    @AfterAll
    static void stop() throws Exception {
        try (AutoCloseable _ = console;
                AutoCloseable _ = browser) {
            assertThat(console.process().isAlive()).isTrue();
        }
    }

    @BeforeEach
    void widen() {
        browser.emulate(1280, 860, "light");
    }

    @AfterEach
    void thePageHasThrownNothing() {
        assertThat(browser.errors()).isEmpty();
    }

    private static void open(String route) {
        browser.open(console.origin() + "/#/" + route);
    }

    private static void shoot(String name) throws IOException {
        for (int width : List.of(400, 800, 1280)) {
            for (String theme : List.of("dark", "light")) {
                browser.emulate(width, 860, theme);
                browser.awaitNoOverflow();
                assertThat(browser.crampedElements()).as("%s at %d pixels", name, width).isEmpty();
                browser.screenshot(
                        SCREENSHOTS.resolve("%s-%s-%d.png".formatted(name, theme, width)));
            }
        }
    }

    private static void visit(String page, String... texts) throws IOException {
        browser.click("nav a", page);
        browser.see(texts);
        shoot(page.toLowerCase(Locale.ROOT));
    }

    @Test
    @Order(1)
    void everyPageShowsTheCluster() throws IOException {
        AtomicBoolean enough = new AtomicBoolean();
        CompletableFuture<Void> writer =
                CompletableFuture.runAsync(
                        () -> {
                            for (int i = 0; !enough.get(); i++) {
                                data.put("/services/api/instance-00" + i % 8, "beat " + i);
                                LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(100));
                            }
                        },
                        Thread::startVirtualThread);
        try (WatchRecorder watch = WatchRecorder.open(cluster.client(2).channel())) {
            watch.create(
                    WatchCreateRequest.newBuilder()
                            .setKey(bytes("/services/"))
                            .setRangeEnd(bytes("/services0")));

            browser.see("Slowest");
            visit("Overview", "g1 leader", "n3", "Latency", "Round trip");
            browser.click(".chart", "");
            browser.see(
                    "This is the load from", "Busiest first", "lattice top --by client --at 20");
            shoot("past");
            browser.type("[aria-label='At a past time']", "2020-01-01", Keys.ENTER);
            browser.see("No node has a record of that time");
            visit("Changes", "updated 1 key", "/services/api/instance-00", "Live");
            visit(
                    "Space",
                    "/registry/pods/",
                    "Most changed keys",
                    "Whole tenant, compressed",
                    "/registry/configmaps/shop/theme-000");
            browser.click(".tile", "/registry/pods/");
            browser.see("kube-system/", "lattice du /registry/pods/");
            visit("Load", "Busiest first", "On n1, n2, n3");
            browser.click(".choices a", "Prefix");
            browser.see("/services/api/", "lattice top --by prefix");
            browser.click("th a", "Out/s");
            browser.click("th[aria-sort]", "Out/s");
            visit("Leases", "/locks/billing", "holds it", "waits behind 1", "694d9a1f2c7b3e01");
            visit("Watchers", "/services/*", "n3");
            visit("Tenants", "default", "up to revision", "quorum");
            assertThat(browser.text()).doesNotContain("_catalog");
            open("keys?key=" + SampleData.DEPLOYMENT);
            browser.see(
                    "apps/v1 Deployment",
                    "replicas: 6",
                    "image: shop/checkout:1.2",
                    "minions/",
                    "shop/");
            shoot("keys");
        } finally {
            enough.set(true);
            writer.join();
        }
    }

    @Test
    @Order(2)
    void theKeyboardReachesAKeyAndASecretIsHiddenUntilItIsAskedFor() {
        open("keys?root=/registry/secrets/");
        browser.see("shop/", "1 key");

        browser.tabTo("[role=treeitem]", "shop/");
        browser.press(Keys.ARROW_RIGHT);
        browser.see("database");
        browser.press(Keys.ARROW_DOWN, Keys.ENTER);
        browser.see("This is a Secret");
        assertThat(browser.run("return document.documentElement.outerHTML"))
                .asString()
                .doesNotContain("hunter2");

        browser.tabTo("button", "Show its value");
        browser.press(Keys.ENTER);
        browser.see("password: aHVudGVyMg== # hunter2");
    }

    @Test
    @Order(3)
    void searchPagesAndAsOfFindKeys() {
        long before = data.put("/past/only-then", "the old value");
        data.put("/past/only-then", "the new value");
        open("keys?root=/registry/events/shop/");
        browser.click("[role=treeitem]", "Show more");
        browser.see("checkout.359", "360 keys");

        open("keys");
        browser.see("/config/");
        browser.type("[aria-label='Search key names']", "ONLY-THEN", Keys.ENTER);
        browser.click("[role=treeitem]", "/past/only-then");
        browser.see("+the new value");
        browser.type("[aria-label='As of revision or time']", Long.toString(before), Keys.ENTER);
        browser.see("as of revision " + before, "the old value");
        browser.awaitGone("the new value");

        browser.type("[aria-label='As of revision or time']", "yesterday-ish", Keys.ENTER);
        browser.see("expected a time such as");
        browser.type("[aria-label='As of revision or time']", "2001-01-01", Keys.ENTER);
        browser.see("the history begins at");

        // In any zone further west, this time is in the future.
        ZoneId east = ZoneId.of("Pacific/Kiritimati");
        String now =
                ZonedDateTime.now(east).format(DateTimeFormatter.ofPattern("yyyy-MM-dd HH:mm:ss"));
        browser.emulateZone(east.getId());
        browser.type("[aria-label='As of revision or time']", now, Keys.ENTER);
        browser.see(now.substring(now.indexOf(' ') + 1) + "). Back to now");
    }

    @Test
    @Order(4)
    void listsAreWholeAlthoughTheNodeEndsEachPageEarly() {
        open("tenants");
        browser.see("quorum");
        // With a limit of one row, the node responds as it does when its time for a page is over.
        browser.run(
                """
                window.plainFetch = fetch;
                window.fetch = (url, call) =>
                    plainFetch(url, { ...call, body: call.body.replace(/"limit":\\d+/, '"limit":1') });
                """);
        try {
            open("keys?key=" + SampleData.DEPLOYMENT);
            browser.see("minions/", "secrets/", "/services/");
            open("leases");
            browser.see("holds it", "waits behind 1");
            assertThat(browser.text()).doesNotContain("Next page");
        } finally {
            browser.run("window.fetch = plainFetch");
        }
    }

    @Test
    @Order(5)
    void anEditThatSomebodyOvertakesIsRefusedAndKeepsTheLease() throws IOException {
        String key = "/locks/billing/694d9a1f2c7b3e01";
        long lease = data.get(key).getLease();
        open("keys?key=" + key);
        browser.click("button", "Edit");
        browser.type("textarea", "mine");
        browser.click("dialog button", "Review");
        browser.see("+mine");
        cluster.client(1).kv(60).put(GrownCluster.putOf(key, "theirs").setLease(lease).build());

        browser.click("dialog button", "Save");
        browser.see("Nothing was saved", "changed meanwhile", "-theirs");
        browser.screenshot(SCREENSHOTS.resolve("conflict.png"));
        assertThat(data.get(key).getValue()).isEqualTo(bytes("theirs"));

        browser.click("dialog button", "Overwrite it");
        browser.awaitGone("Edit the value");
        browser.see("+mine");
        assertThat(data.get(key))
                .extracting(KeyValue::getValue, KeyValue::getLease)
                .containsExactly(bytes("mine"), lease);
    }

    @Test
    @Order(6)
    void aDeletedPrefixComesBackByUndo() throws IOException {
        open("keys?folder=/registry/minions/");
        browser.click("button", "Delete all keys");
        browser.see("It has 20 keys");
        long lease =
                LeaseGrpc.newBlockingStub(cluster.client(1).channel())
                        .leaseGrant(LeaseGrantRequest.newBuilder().setTTL(600).build())
                        .getID();
        cluster.client(1)
                .kv(60)
                .put(GrownCluster.putOf("/registry/minions/late", "v").setLease(lease).build());
        browser.click("dialog button", "Delete 20 keys");
        browser.see("keys were added after the count");
        browser.click("dialog button", "Delete 21 keys");
        browser.awaitGone("Delete all keys with this prefix?");
        assertThat(data.get("/registry/minions/late").getVersion()).isZero();

        open("changes?prefix=/registry/minions/");
        browser.see("deleted 21 keys");
        browser.click(".revisions button", "Undo");
        browser.see("20 keys: deleted, to be restored");
        browser.click("dialog button", "Include leased keys");
        browser.see("21 keys: deleted, to be restored");
        browser.screenshot(SCREENSHOTS.resolve("undo.png"));
        browser.click("dialog button", "Restore 21 keys");
        browser.see("The undo has restored 21 keys");
        browser.click("dialog button", "Close");

        browser.see("created 21 keys");
        assertThat(data.get("/registry/minions/late").getValue()).isEqualTo(bytes("v"));
    }

    @Test
    @Order(7)
    void hostileKeysAndValuesStayText() {
        String markup = "<img src=x onerror=window.broken=1><script>window.broken=1<\\/script>";
        data.put("/odd/<b>bold<b>&=#%", markup);
        data.put(
                bytes("/odd/\u202e\u0000").concat(ByteString.fromHex("ff")),
                ByteString.fromHex("fffe00"));
        data.put("/odd/large", "\u001b[31m" + "y".repeat(1 << 20));
        open("keys?root=/odd/");

        browser.click("[role=treeitem]", "<b>bold<b>&=#%");
        browser.see(markup);
        browser.click("[role=treeitem]", "\\xe2\\x80\\xae\\x00\\xff");
        browser.see("ff fe 00", "lattice history --hex 2f6f64642fe280ae00ff");
        browser.click("[role=treeitem]", "large");
        browser.see("\\u001b[31myyy", "The value is truncated");
        for (String page : List.of("changes?prefix=/odd/", "space?prefix=/odd/")) {
            open(page);
            browser.see("/odd/<b>bold<b>");
        }

        assertThat(
                        browser.run(
                                "return window.broken ?? document.querySelector('main img, main script')"))
                .isNull();
    }

    @Test
    @Order(7)
    void keysOfOtherScriptsAndWithSpacesStayDistinct() {
        data.put("/scripts/\u0645\u062c\u0644\u062f/\u0645\u0644\u0641/42", "v");
        data.put("/scripts/\u0645\u06cc\u200c\u0631\u0648\u0645", "v");
        data.put("/scripts/name ", "v");
        open("changes?prefix=/scripts/");

        browser.see("/scripts/name\\x20", "\u0645\u06cc\\xe2\\x80\\x8c\u0631\u0648\u0645", "/42");
        assertThat(
                        browser.run(
                                """
                                const key = [...document.querySelectorAll("main a.key")].find((link) => link.textContent.endsWith("/42"));
                                const [folder, file] = [...key.querySelectorAll("bdi")].map((part) => part.getBoundingClientRect().left);
                                return folder < file;
                                """))
                .isEqualTo(true);

        open("changes?prefix=/scripts/%D9%85%D8%AC%D9%84%D8%AF/%D9%85%D9%84%D9%81/");

        browser.see("--prefix '/scripts/\u0645");
        assertThat(
                        browser.run(
                                """
                                const [folder, file] = [...document.querySelectorAll(".command bdi")].map((part) => part.getBoundingClientRect().left);
                                return folder < file;
                                """))
                .isEqualTo(true);
    }

    @Test
    @Order(7)
    void thePagesThatAdviceNamesAreServed() {
        assertThat(curl(console.origin() + "/docs/replace-a-disk.md"))
                .contains("200", "text/plain", "# Replace");
    }

    /// Returns the status line and the headers of a response, and its body.
    private static String curl(String url, String... options) {
        return Command.run(
                        Duration.ofMinutes(1),
                        Stream.concat(
                                        Stream.of("curl", "-si", "--path-as-is", url),
                                        Stream.of(options))
                                .toList())
                .orThrow()
                .out();
    }

    @Test
    @Order(8)
    void requestsWithoutTheTokenOrFromElsewhereAreRefused() {
        String browse = console.origin() + "/api/browse";
        String token = "-HX-Lattice-Token: " + console.token();

        assertThat(curl(browse, "-d{}", token))
                .startsWith("HTTP/1.1 200")
                .containsIgnoringCase("nosniff")
                .doesNotContainIgnoringCase("access-control");
        assertThat(curl(browse, "-d{}")).startsWith("HTTP/1.1 401");
        assertThat(curl(browse, "-d{}", "-HX-Lattice-Token: 00")).startsWith("HTTP/1.1 401");
        assertThat(curl(browse, "-d{}", token, "-HHost: elsewhere.invalid"))
                .startsWith("HTTP/1.1 403");
        assertThat(curl(browse, "-d{}", token, "-HOrigin: http://127.0.0.1:1"))
                .startsWith("HTTP/1.1 403");
        assertThat(curl(console.origin() + "/", "-HHost: elsewhere.invalid"))
                .startsWith("HTTP/1.1 403");
        assertThat(curl(console.origin() + "/../../observability/status.html"))
                .startsWith("HTTP/1.1 404");
        assertThat(curl(browse, "-d{\"limit\": \"many\"}", token)).startsWith("HTTP/1.1 400");
    }

    @Test
    @Order(9)
    void withoutWriteNothingCanBeChangedAndADeadConsoleGreysThePage() throws IOException {
        try (ConsoleProcess readOnly =
                ConsoleProcess.start(
                        cluster, CLUSTERS.directory("console").resolve("read-only.log"))) {
            for (String call : List.of("edit", "plan-undo", "undo")) {
                assertThat(
                                curl(
                                        readOnly.origin() + "/api/" + call,
                                        "-d{}",
                                        "-HX-Lattice-Token: " + readOnly.token()))
                        .startsWith("HTTP/1.1 403")
                        .contains("--write");
            }
            browser.open(readOnly.origin() + "/#/keys");
            browser.see("The access token is missing or invalid");
            browser.open(readOnly.link().toString());
            browser.see("Read-only");
            browser.open(readOnly.origin() + "/#/changes?prefix=/config/");
            browser.see("/config/flags");
            assertThat(browser.text()).doesNotContain("Undo");
        }
        browser.see("does not respond", "s old", "/config/flags");
        browser.screenshot(SCREENSHOTS.resolve("failed.png"));
    }

    @Test
    @Order(10)
    void anAbsentNodeIsNamedAndTheLiveListGoesOn() throws IOException {
        open("changes?prefix=/after/");
        browser.see("No recent changes");
        browser.screenshot(SCREENSHOTS.resolve("empty.png"));

        cluster.takeDown(0);
        Await.until(
                "the others write again",
                Duration.ofMinutes(1),
                () -> data.put("/after/the-kill", "v") > 0);

        browser.see("/after/the-kill");
        open("load");
        browser.see("not included: n1");
        open("");
        browser.see("Node n1 ", "One more failure stops group g1", "Down");
        assertThat(
                        browser.run(
                                "return [...document.querySelectorAll('[aria-label=Nodes] tbody tr')][0].cells[3].textContent"))
                .as("the lag of a killed node is not the length of the log")
                .asString()
                .matches("–|\\d{1,2}");
        shoot("problem");
    }

    @Test
    @Order(11)
    void withoutAMajorityKeysComeFromTheSurvivorAndAreMarked() throws IOException {
        cluster.takeDown(1);

        open("keys?key=/config/flags");
        browser.see("Possibly stale", "newCheckout", "/registry/");
        assertThat(browser.text()).doesNotContain("Edit");
        browser.screenshot(SCREENSHOTS.resolve("stale.png"));
        open("keys?scope=values&search=rollout");
        browser.see("Possibly stale", "1 found");
        List<String> history = new ArrayList<>(Tools.lattice());
        history.addAll(List.of("history", "--prefix=/config/", "--endpoints", cluster.endpoints()));
        var printed = Command.run(Duration.ofMinutes(2), history).orThrow();
        assertThat(printed.out()).contains("newCheckout");
        assertThat(printed.err()).contains("possibly stale");

        open("keys?key=/config/flags");
        browser.see("Possibly stale", "newCheckout");
        cluster.startNode(1);
        browser.see("Edit");
    }
}
