package io.lattice.it.inspect;

import static io.lattice.it.GrownCluster.bytes;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.lattice.it.Clusters;
import io.lattice.it.GrownCluster;
import io.lattice.it.cluster.LatticeKind;
import io.lattice.it.cluster.TestCluster;
import io.lattice.proto.etcdserverpb.DeleteRangeRequest;
import io.lattice.proto.etcdserverpb.LeaseGrantRequest;
import io.lattice.proto.etcdserverpb.LeaseGrpc;
import io.lattice.proto.etcdserverpb.LeaseKeepAliveRequest;
import io.lattice.proto.etcdserverpb.LeaseRevokeRequest;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.openqa.selenium.Keys;

/// Chromium edits, restores, searches and filters in the console. The screenshots go to `target/screenshots`.
@Tag("faults")
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class ConsoleTasksTest {
    @RegisterExtension static final Clusters CLUSTERS = new Clusters();

    private static SampleData data;
    private static LeaseGrpc.LeaseBlockingStub leases;
    private static ConsoleProcess console;
    private static Browser browser;

    @BeforeAll
    static void start() throws IOException {
        TestCluster cluster = CLUSTERS.plain("node", new LatticeKind(LatticeKind.PATIENT_NODES), 1);
        data = new SampleData(cluster.client(0));
        data.fill();
        leases = LeaseGrpc.newBlockingStub(cluster.client(0).channel());
        console =
                ConsoleProcess.start(
                        cluster,
                        CLUSTERS.directory("console.log"),
                        "--write",
                        "--work-dir=" + CLUSTERS.directory("node"));
        browser = new Browser(CLUSTERS.directory("profile"));
        browser.open(console.link().toString());
        browser.emulate(1280, 860, "light");
    }

    @AfterAll
    static void stop() throws Exception {
        try (AutoCloseable _ = console;
                AutoCloseable _ = browser) {
            assertThat(browser.errors()).isEmpty();
        }
    }

    private static void open(String route) {
        browser.open(console.origin() + "/#/" + route);
    }

    private static void shoot(String name) throws IOException {
        browser.awaitNoOverflow();
        browser.screenshot(Path.of("target/screenshots", name + ".png").toAbsolutePath());
    }

    private static void edit(String key) {
        open("keys?key=" + key);
        browser.click(".title h2", key);
        browser.click("button", "Edit");
        browser.see("Review the change");
    }

    private static void replace(String old, String now) {
        browser.run(
                """
                const field = document.querySelector("textarea");
                field.value = field.value.replace('%s', '%s');
                field.dispatchEvent(new Event("input"));
                """
                        .formatted(old, now));
    }

    private static void confirm(String button) {
        browser.click("dialog button", button);
        browser.awaitGone("At 127.0.0.1");
    }

    private static void delete(String key) {
        data.client()
                .kv(60)
                .deleteRange(DeleteRangeRequest.newBuilder().setKey(bytes(key)).build());
    }

    private static long grant() {
        return leases.leaseGrant(LeaseGrantRequest.newBuilder().setTTL(3_600).build()).getID();
    }

    private static void putLeased(String key, long lease) {
        data.client().kv(60).put(GrownCluster.putOf(key, "up").setLease(lease).build());
    }

    @Test
    void theEditorChecksJsonShowsTheDiffAndAsksBeforeItDropsWork() throws IOException {
        data.put("/edit/route", "{\"uri\":\"/cart\",\"nodes\":{\"web:80\":1},\"retries\":3}");
        edit("/edit/route");
        browser.see("Cluster ", "Tenant default", "saved as one line");

        replace(": 3", ": 5,");
        browser.see("This is not valid JSON");
        shoot("editor");
        browser.press(Keys.ESCAPE, Keys.ESCAPE);
        browser.click("dialog button", "Keep editing");
        browser.click("dialog button", "Review");
        browser.see("Save with invalid JSON");
        browser.click("dialog button", "Back to the editor");
        replace("5,", "5");
        browser.click("dialog button", "Review");
        browser.see("-  \"retries\": 3", "+  \"retries\": 5");
        shoot("review");
        browser.click("dialog button", "Cancel");
        confirm("Discard");

        assertThat(data.get("/edit/route").getVersion()).isOne();
    }

    @Test
    void anEditKeepsEveryOtherByte() {
        List<String> values =
                List.of(
                        "{\"9\":12345678901234567890,\"1\":[\"old\"],\"s\":\"\\/ \\\" ,\",\"e\":{}}\n",
                        " { \"a\" : [\"old\" ],\"b\":  1.0 }",
                        "\ufeff[\r\n\t\"old\"\r\n]\r\n",
                        "می\u200cخواهم 👩\u200d💻 \"old\"");
        for (String value : values) {
            String key = "/edit/exact" + values.indexOf(value);
            data.put(key, value);
            edit(key);

            replace("\"old\"", "\"new\",\"more\"");
            browser.click("dialog button", "Review");
            confirm("Save");

            assertThat(data.get(key).getValue().toStringUtf8())
                    .isEqualTo(value.replace("\"old\"", "\"new\",\"more\""));
        }
    }

    @Test
    void aNewKeyDoesNotReplaceAnotherUnasked() {
        open("keys");
        browser.click("button", "New key");
        browser.type("dialog input", SampleData.SECRET);
        browser.type("textarea", "first");
        browser.click("dialog button", "Review");
        browser.see("This key exists already", "The value is secret", "Overwrite it");

        browser.click("dialog button", "Back to the editor");
        browser.type("dialog input", "/edit/new", Keys.ENTER);
        confirm("Create the key");

        assertThat(data.get("/edit/new").getValue()).isEqualTo(bytes("first"));
    }

    @Test
    void aKeyWhoseLeaseHasEndedIsCreatedOnlyWithConsent() throws IOException {
        long lease = grant();
        putLeased("/edit/instance", lease);
        edit("/edit/instance");
        replace("up", "draining");
        browser.click("dialog button", "Review");
        browser.see("It will expire with lease");

        leases.leaseRevoke(LeaseRevokeRequest.newBuilder().setID(lease).build());
        browser.click("dialog button", "Save");

        browser.see("deleted meanwhile", "has ended", "This key does not exist");
        assertThat(browser.run("return document.querySelector('dialog .danger').disabled"))
                .isEqualTo(true);
        shoot("lease-ended");
        browser.click("dialog input", "");
        confirm("Create it without a lease");
        assertThat(data.get("/edit/instance").getValue()).isEqualTo(bytes("draining"));
    }

    @Test
    void aDeletedKeyIsFoundAndRestoredWithItsLease() throws IOException {
        long lease = grant();
        putLeased("/gone/worker", lease);
        delete("/gone/worker");
        open("keys?scope=deleted&search=WORKER");

        browser.click("[role=treeitem]", "/gone/worker");
        browser.see("This key does not exist");
        shoot("deleted");
        browser.click(".versions button", "Restore");
        confirm("Create the key again");

        assertThat(data.get("/gone/worker").getLease()).isEqualTo(lease);
    }

    @Test
    void aSecretIsRestoredWithoutBeingShown() {
        ByteString old = bytes("swordfish").concat(ByteString.fromHex("ff"));
        data.put(bytes("/app/secrets/token"), old);
        data.put("/app/secrets/token", "wrong");
        open("keys?key=/app/secrets/token");
        browser.see("This is a Secret");

        browser.click(".versions button", "Restore");
        browser.see("The value is secret");
        assertThat(browser.text()).doesNotContain("swordfish");
        confirm("Replace the value");

        assertThat(data.get("/app/secrets/token").getValue()).isEqualTo(old);
    }

    @Test
    void aSearchInValuesLeavesOutSecretsUntilTheyAreAskedFor() throws IOException {
        open("keys?root=/registry/&scope=values&search=hunter2");
        browser.see("No match", "Not searched: 1 secret");
        browser.click("button", "Search secrets too");
        browser.see(SampleData.SECRET);

        browser.type("[aria-label='Search values']", "Replicas: 6", Keys.ENTER);
        browser.click("[role=treeitem]", SampleData.DEPLOYMENT);
        browser.see("1 found", "Not searched: 1 secret", "use kubectl edit");
        shoot("values");
    }

    /// It runs last, because its values can use up the time in which the console looks for changes.
    @Test
    @Order(Integer.MAX_VALUE)
    void aSearchInValuesPausesAtItsBound() {
        for (int i = 10; i < 100; i++) {
            data.put("/large/" + i, "x".repeat(i < 20 ? 1 : 1_000_000));
        }
        data.put("/large/last", "needle");

        open("keys?root=/large/&scope=values&search=needle");
        browser.see("0+ found", "Search further");
        browser.click("[role=treeitem]", "Search further");

        browser.see("/large/last", "91 of 91 values");
    }

    @Test
    void changesAreFilteredAndAnUndoSaysThatItDeletes() throws IOException {
        long created = data.put("/registry/drafts/a", "v");
        delete("/registry/drafts/a");
        open("changes?prefix=/registry/");
        browser.click("button", "Hide Kubernetes' heartbeats");
        browser.awaitGone("kube-node-lease");
        browser.see("/registry/minions/");
        shoot("filters");
        browser.click("option", "Only deleted keys");
        browser.awaitGone("/registry/minions/");
        browser.see("deleted 1 key", "--only deleted --exclude /registry/leases/");
        browser.type("[aria-label='Go to revision or time']", Long.toString(created), Keys.ENTER);
        browser.see("No recent changes match");

        open("changes?prefix=/services/");
        browser.click(".revisions button", "Undo");
        browser.see("It will delete 8 keys");
        shoot("undo-deletes");
        browser.click("dialog .danger", "Delete 8 keys");
        browser.see("The undo has deleted 8 keys");
        confirm("Close");
    }

    @Test
    void anUndoStaysOpenWhileItWritesAndNamesTheKeysThatItMissed() {
        data.put("/raced/key", "old");
        delete("/raced/key");
        open("changes?prefix=/raced/");
        browser.see("deleted 1 key");
        browser.click(".revisions button", "Undo");
        browser.see("It will restore 1 key", "Include leased keys");
        assertThat(browser.text()).doesNotContain("--include-leased");
        data.put("/raced/key", "theirs");
        browser.run(
                """
                const plain = fetch;
                const held = new Promise((resolve) => (window.release = resolve));
                window.fetch = (url, call) => url === "/api/undo" ? held.then(() => plain(url, call)) : plain(url, call);
                """);

        browser.click("dialog button", "Restore 1 key");
        browser.see("Writing…");
        browser.press(Keys.ESCAPE);
        Object usable =
                browser.run("return document.querySelectorAll('dialog button:enabled').length");
        browser.run("release()");

        assertThat(usable).isEqualTo(0L);
        browser.see("1 key could not be reverted", "because others have changed them");
        confirm("Close");
    }

    @Test
    void aLockIsListedAlthoughItsLeaseIsOnAnotherPage() {
        var _ = leases.leaseGrant(LeaseGrantRequest.newBuilder().setID(0xa).setTTL(600).build());
        putLeased("/paged/lock/a", 0xa);

        open("leases?from=11");

        browser.see("First page", "/paged/lock", "000000000000000a");
    }

    @Test
    void aLinkToARevisionKeepsThePrefixAndAFailureSaysWhatHelps() {
        long revision = data.put("/linked/key", "v");
        open("keys?root=/linked/&key=/linked/key");

        browser.click("main a", "revision " + revision);

        browser.see("as of revision " + revision);
        assertThat(browser.run("return location.hash")).asString().contains("root=/linked/");

        browser.run(
                """
                const plain = fetch;
                const errors = { leases: "etcdserver: mvcc: required revision has been compacted", watchers: "run `lattice status`" };
                window.restore = () => (window.fetch = plain);
                window.fetch = (url, call) => {
                  const error = errors[url.split("/").pop()];
                  return error ? Promise.resolve(new Response(JSON.stringify({ error }) + "\\n")) : plain(url, call);
                };
                """);
        try {
            open("leases");
            browser.see("If you chose it, go back to now");
            open("watchers");
            browser.see("Run lattice status.");
        } finally {
            browser.run("restore()");
        }
    }

    @Test
    void foldersMayEndAtColons() {
        data.put("session:eu:1", "v");
        open("space?prefix=session");
        browser.click("a", "Split at colons");
        browser.click(".tile", "eu:");
        browser.see("lattice du session:eu: --separator :");

        open("keys?root=session&separator=:");
        browser.click("[role=treeitem][aria-expanded]", "");
        browser.see("eu:");
    }

    @Test
    void aLockIsListedBehindOtherKeysAndWithADecimalIdAndItsClient() throws Exception {
        long lease = grant();
        for (int i = 0; i < 5; i++) {
            putLeased("/jobs/a" + i, lease);
        }
        putLeased("/jobs/nightly/" + lease, lease);

        var renewals = LeaseGrpc.newBlockingV2Stub(data.client().channel()).leaseKeepAlive();
        renewals.write(LeaseKeepAliveRequest.newBuilder().setID(lease).build());

        open("leases");

        browser.see("/jobs/nightly", "127.0.0.1:");
        shoot("holder");
        renewals.cancel("the client stops", null);
        browser.awaitGone("127.0.0.1:");
    }
}
