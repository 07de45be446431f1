package io.lattice.it.inspect;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.lattice.it.Clusters;
import io.lattice.it.Needs;
import io.lattice.it.cluster.LatticeKind;
import io.lattice.it.cluster.TestCluster;
import io.lattice.it.watch.WatchRecorder;
import io.lattice.proto.etcdserverpb.WatchCreateRequest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/// Chromium opens each page of the console once. [ConsoleTest] uses the pages, and takes much longer.
@Tag(Needs.BROWSER)
class ConsoleWalkTest {
    @RegisterExtension static final Clusters CLUSTERS = new Clusters();

    @Test
    void everyPageShowsItsDataWithoutAnError() throws Exception {
        TestCluster cluster = CLUSTERS.plain("node", new LatticeKind(LatticeKind.PATIENT_NODES), 1);
        new SampleData(cluster.client(0)).fill();

        try (ConsoleProcess console =
                        ConsoleProcess.start(cluster, CLUSTERS.directory("console.log"));
                Browser browser = new Browser(CLUSTERS.directory("profile"));
                WatchRecorder watch = WatchRecorder.open(cluster.client(0).channel())) {
            watch.create(
                    WatchCreateRequest.newBuilder().setKey(ByteString.copyFromUtf8("/watched")));
            browser.open(console.link().toString());

            visit(browser, "Overview", "g1 leader");
            visit(browser, "Keys", "/config/");
            visit(browser, "Changes", "created 1 key");
            visit(browser, "Space", "/registry/pods/");
            visit(browser, "Load", "On n1");
            visit(browser, "Leases", "holds it");
            visit(browser, "Watchers", "/watched");
            visit(browser, "Tenants", "quorum");

            assertThat(browser.errors()).isEmpty();
        }
    }

    private static void visit(Browser browser, String page, String text) {
        browser.click("nav a", page);
        browser.see(text);
    }
}
