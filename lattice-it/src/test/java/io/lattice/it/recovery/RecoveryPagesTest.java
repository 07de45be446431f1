package io.lattice.it.recovery;

import static org.assertj.core.api.Assertions.assertThat;

import io.lattice.it.cluster.Await;
import io.lattice.it.cluster.ServerFolder;
import io.lattice.it.cluster.ServerProcess;
import java.io.IOException;
import java.time.Instant;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInfo;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.extension.TestWatcher;

/// Carries out the recovery pages on one [Site]. Each procedure leaves the site whole for the next
/// one, or closes it, so each also runs alone. The order only saves time.
@Tag("faults")
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class RecoveryPagesTest {

    private static final String DRILL = "drill.md#Steps";
    private static final String END_ALARM = "free-space.md#End the NOSPACE alarm";
    private static final String AUTO_COMPACT = "free-space.md#Compact the history automatically";
    private static final String RECOVER = "recover.md#Ask for advice";
    private static final String STOP_GROUP = "recover.md#Stop the nodes";
    private static final String FORCE_GROUP = "recover.md#Keep a node's copy";
    private static final String RESTORE_GROUP = "recover.md#Or keep the backup";
    private static final String JOIN = "recover.md#Let the others join";
    private static final String GIVE_UP_GROUP = "lost-majority.md#Give up the group";
    private static final String REBUILD_CATALOG = "lost-majority.md#If the catalog is outdated";
    private static final String VERIFY = "recover.md#Verify";

    private static final String REPLACE_DISK = "replace-a-disk.md#Steps";
    private static final String VERIFY_DISK = "replace-a-disk.md#Verify";

    private static final String RESTORE_TENANT = "restore.md#Restore into a running cluster";
    private static final String RESTORE_OWN_NAME = "restore.md#Restore a tenant under its own name";
    private static final String RESTORE_FILE = "restore.md#Restore to a file";
    private static final String SAVE_SNAPSHOT = "restore.md#Save a snapshot";
    private static final String RESTORE_SNAPSHOT = "restore.md#Restore a snapshot";
    private static final String SET_UP_STANDBY = "standby.md#Set it up";
    private static final String START_OVER = "standby.md#Start over";
    private static final String PROMOTE = "standby.md#Promote it";
    private static final String SWITCH = "standby.md#Switch as planned";
    private static final String SWITCH_BACK = "standby.md#Switch back";
    private static final String UNDO = "undo.md#Undo a mistake";
    private static final String BEFORE_UPGRADE = "upgrade.md#Before you begin";

    private static final String FOLLOWING = "is at revision";
    private static final String PROD = "bucket/prod";
    private static final String SECOND = "bucket/second";

    @RegisterExtension
    static final TestWatcher AFTER_FAILURE =
            new TestWatcher() {
                @Override
                public void testFailed(ExtensionContext context, Throwable cause) {
                    // The test report comes only after all procedures.
                    System.err.println(context.getDisplayName() + " closes the site: " + cause);
                    closeSite();
                }
            };

    private static @Nullable Site site;

    private final Manual manual = new Manual();
    private Host first;

    @BeforeEach
    void openSite(TestInfo test) throws IOException {
        if (site == null) {
            site =
                    new Site(
                            ServerFolder.of("RecoveryPagesTest")
                                    .resolve(test.getTestMethod().orElseThrow().getName()));
            site.start();
            setUpStandby(site.second, PROD);
        }
        first = site.first();
        site.production().forEach(host -> host.run("rm -rf /var/lib/lattice/*.old"));
        site.write();
    }

    @AfterEach
    void everyBlockHasRun(TestInfo test) {
        assertThat(test.getTestMethod().orElseThrow().getAnnotation(Follows.class).value())
                .flatExtracting(manual::unused)
                .map(block -> block.section() + ", line " + block.line())
                .isEmpty();
    }

    @AfterAll
    static void closeSite() {
        if (site != null) {
            site.close();
            site = null;
        }
    }

    @Test
    @Follows(DRILL)
    void drillLeavesProductionAndItsBackupAlone() {
        Host spare = site.spare;
        first.run("lattice backup now");

        Manual.Section steps = manual.open(DRILL);
        spare.run(steps.next("backup verify"));
        spare.run(steps.next("--single-group"));
        spare.run(steps.next("[cluster]"));
        ServerProcess copy = spare.keepRunning(steps.next("lattice start"), Host.READY);
        assertThat(spare.untilHealthy(steps.next("lattice status"))).contains("/last");
        site.check(spare);
        spare.run(site.shop.as("etcdctl put /last drill"));
        spare.run("lattice tenant suspend acme; lattice tenant erase acme --yes");
        assertThat(copy.terminate(Host.LIMIT)).isZero();
        spare.run(steps.next("rm -r"));

        site.check(first);
        checkStandbyFollows();
    }

    @Test
    @Follows(UNDO)
    void undoBringsKeysBackAndKeepsTheLock() {
        Customer acme = site.acme;
        for (String command : manual.open(UNDO).next("--list").lines().toList()) {
            long good = revision(first.run(acme.as("etcdctl put /config/a good -w json")));
            String time = nextSecond();
            long bad = revision(first.run(acme.as("etcdctl del /config/ --prefix -w json")));
            String filled =
                    command.replaceFirst(" *#.*", "")
                            .replace("4711", Long.toString(bad))
                            .replace(" 4700", " " + good)
                            .replace("10m ago", time);

            if (command.contains("--list")) {
                assertThat(first.run(acme.as(filled))).contains(Long.toString(bad));
            } else {
                assertThat(first.run(acme.as(filled + " --yes; etcdctl get /config/a")))
                        .endsWith("good\n");
            }
        }
        site.check(first);
    }

    @Test
    @Follows({END_ALARM, AUTO_COMPACT})
    void freeingSpaceEndsTheAlarm() {
        first.run("lattice tenant set acme --stored-bytes 2MiB");
        first.until(
                site.acme.as("openssl rand -base64 400000 | etcdctl put old/$RANDOM"),
                "database space exceeded");
        String status = first.until("lattice status", "free-space.md");
        assertThat(first.run(advice(status, "lattice du"))).contains("old/");

        Manual.Section steps = manual.open(END_ALARM);
        String shell = steps.next("export").replace("=client.", "=acme-client.") + "\n";
        assertThat(first.run(shell + steps.next("alarm list"))).contains("alarm:NOSPACE");
        first.run(shell + steps.next("etcdctl del"));
        assertThat(first.run(shell + steps.next("etcdctl compact"))).contains("compacted revision");
        assertThat(first.run(shell + steps.next("defrag"))).contains("Finished defragmenting");
        first.run(shell + steps.next("endpoint status"));
        for (Host member : site.g2) {
            member.until(
                    site.acme.as(
                            "ETCDCTL_ENDPOINTS=https://localhost:2379 etcdctl endpoint status -w json | jq '.[0].Status | .dbSize < .dbSizeQuota'"),
                    "true");
        }
        assertThat(first.run(shell + steps.next("disarm"))).contains("alarm:NOSPACE");
        assertThat(first.run(shell + steps.next("space-check"))).startsWith("OK");

        first.run(
                "cat /etc/lattice/lattice.toml - >compacting.toml <<'END'\n%s\nEND\nlattice config check compacting.toml"
                        .formatted(manual.open(AUTO_COMPACT).next("[tenants]")));
        first.run("lattice tenant set acme --reset stored-bytes");
        verify();
        // A full tenant releases its history, which may leave a gap in the backup.
        startStandbyOver();
    }

    @Test
    @Follows({BEFORE_UPGRADE, RESTORE_FILE, RESTORE_TENANT})
    void preparingAnUpgradeSavesEveryTenant() {
        Manual.Section steps = manual.open(BEFORE_UPGRADE);
        assertThat(first.run(steps.next("backup now"))).contains("acme", "shop", "_catalog");
        first.untilHealthy(steps.next("lattice status"));
        String saved = site.acme.lastValue();
        String time = nextSecond();
        checkStandbyFollows();

        first.run(manual.open(RESTORE_FILE).next("--output"));
        first.run(manual.open(RESTORE_TENANT).next("--into").replace("1h ago", time));

        first.run(
                "lattice snapshot status acme.db; grep -q %s acme.db"
                        .formatted(site.acme.lastValue()));
        assertThat(
                        first.run(
                                new Customer("acme-copy")
                                        .as("etcdctl --user reader:secret get /last")))
                .contains(saved);
        first.run("lattice tenant suspend acme-copy; lattice tenant erase acme-copy --yes");
        site.check(first);
    }

    @Test
    @Follows(RESTORE_OWN_NAME)
    void tenantGoesBackUnderItsOwnName() {
        String time = nextSecond();
        first.run(site.acme.as("etcdctl put /last mistake"));

        Manual.Section steps = manual.open(RESTORE_OWN_NAME);
        first.run(steps.next("--output").replace("1h ago", time));
        first.run(steps.next("--into acme"));

        verify();
        startStandbyOver();
    }

    @Test
    @Follows({REPLACE_DISK, VERIFY_DISK})
    void replacingADiskWorksInEitherGroup() {
        for (Host host : List.of(site.g1.getLast(), site.g2.getLast())) {

            Manual.Section steps = manual.open(REPLACE_DISK);
            host.run(steps.next(Host.STOP));
            site.write();
            assertThat(host.refused(steps.next("lattice status")))
                    .contains("Node " + host.name(), "replace-a-disk.md");
            host.run(steps.next("mv"));
            host.run(steps.next("install"));
            host.run(steps.next(Host.START));
            host.untilHealthy(manual.open(VERIFY_DISK).next("lattice status"));
        }
        site.check(first);
        checkStandbyFollows();
    }

    @Test
    @Follows({RECOVER, STOP_GROUP, FORCE_GROUP, JOIN, VERIFY, START_OVER})
    void forcingTheSecondGroupLeavesTheFirstServing() {
        force("g2", site.g2, site.shop, first);

        verify();
        site.stopFollower();
        String follow = followCommand() + " --once";
        assertThat(site.second.refused(follow)).contains("--start-over");
        assertThat(site.second.refused(follow + " --start-over")).contains("would delete", "--yes");
        startStandbyOver();
    }

    @Test
    @Follows(FORCE_GROUP)
    void forcingTheFirstGroupLeavesTheSecondServing() {
        force("g1", site.g1, site.acme, site.g2.getFirst());

        verify();
        checkStandbyFollows();
    }

    /// Loses a group's majority and forces it, while another group's customer writes at its host.
    private void force(String name, List<Host> group, Customer neighbour, Host neighbourHost) {
        Host kept = group.getFirst();
        List<Host> others = group.subList(1, group.size());
        // A linearizable read proves that the survivor has all writes.
        site.check(kept.alone());
        Host.takeDown(others);
        assertThat(first.until("lattice status", "Group " + name + " has no leader"))
                .contains("lattice recover");
        kept.until(
                adviceWithout(others),
                "Force group %s from the copy on %s".formatted(name, kept.name()));

        onEach(group, manual.open(STOP_GROUP).next(Host.STOP));
        assertThat(kept.run(manual.open(FORCE_GROUP).next("lattice force")))
                .contains("only voter of group " + name, "raised by 1000000000");
        neighbour.write(neighbourHost.alone());
        join(List.of(kept), others);
    }

    private void join(List<Host> kept, List<Host> others) {
        Manual.Section steps = manual.open(JOIN);
        onEach(kept, steps.next(Host.START));
        onEach(kept, steps.next("readyz"));
        onEach(others, withoutMissingDirectories(steps.next("mv")));
        others.forEach(Host::awaitReady);
    }

    /// The page says to skip a directory that no longer exists.
    private static String withoutMissingDirectories(String block) {
        return block.replaceAll("(?m)^mv (\\S+) .*", "test ! -e $1 || $0");
    }

    @Test
    @Follows(RESTORE_GROUP)
    void restoringTheSecondGroupLeavesTheFirstServing() {
        first.run("lattice backup now");
        Host.loseDisks(site.g2);
        site.shop.write(first);

        restoreGroup("g2", site.g2);

        verify();
        startStandbyOver();
    }

    @Test
    @Follows({RESTORE_GROUP, REBUILD_CATALOG})
    void restoringTheFirstGroupKeepsTheNewerCatalog() {
        first.run("lattice backup now; cp -a s3://bucket/prod/_catalog older-catalog");
        first.run("lattice tenant set acme --requests-per-second 54321");
        Host.loseDisks(site.g1);
        // The last change of the catalog has not reached the backup.
        first.run("rm -r s3://bucket/prod/_catalog; mv older-catalog s3://bucket/prod/_catalog");
        site.acme.write(site.g2.getFirst().alone());

        restoreGroup("g1", site.g1);
        String rebuild = manual.open(REBUILD_CATALOG).next("catalog rebuild");
        assertThat(advice(first.until("lattice status", "--from-node"), "lattice catalog"))
                .startsWith("lattice catalog rebuild --from-node host");
        first.run(rebuild);

        verify();
        assertThat(first.run("lattice tenant show acme --json")).contains("54321");
        checkStandbyFollows();
    }

    private void restoreGroup(String name, List<Host> group) {
        restore(name, group.getFirst());
        join(group.subList(0, 1), group.subList(1, group.size()));
    }

    private void restore(String group, Host host) {
        host.run(
                withoutMissingDirectories(
                        manual.open(RESTORE_GROUP).next("backup restore").replace("g1", group)));
    }

    @Test
    @Follows({STOP_GROUP, RESTORE_GROUP, JOIN})
    void restoringTheClusterAfterACleanStopLosesNothing() {
        onEach(site.production(), manual.open(STOP_GROUP).next(Host.STOP));
        restore("g1", site.g1.getFirst());
        restore("g2", site.g2.getFirst());
        List<Host> kept = List.of(site.g1.getFirst(), site.g2.getFirst());
        join(kept, site.production().stream().filter(host -> !kept.contains(host)).toList());
        verify();
        startStandbyOver();
    }

    @Test
    @Follows({SET_UP_STANDBY, SWITCH, SWITCH_BACK})
    void switchingAndSwitchingBackLosesNothing() {
        switchAsPlanned(first, site.second, PROD);
        switchBack();
    }

    @Test
    @Follows({PROMOTE, SWITCH_BACK})
    void promotedStandbyServesUntilProductionIsBack() {
        first.run("lattice backup now");
        Host.takeDown(site.g2);
        site.stopFollower();

        Manual.Section steps = manual.open(PROMOTE);
        site.second.run(steps.next("--once"));
        String promote = steps.next("promote");
        assertThat(site.second.refused(promote)).contains("may still accept writes");
        site.second.run(promote.strip() + " --force");

        site.acme.check(site.second);
        Site.start(site.g2);
        switchBack();
    }

    private void switchAsPlanned(Host from, Host to, String location) {
        site.acme.write(from);
        Manual.Section steps = manual.open(SWITCH);
        long saved = revision(from.run(steps.next("suspend")));
        site.stopFollower();
        assertThat(revision(to.run(steps.next("--once").replace(PROD, location)))).isEqualTo(saved);
        assertThat(revision(to.run(steps.next("promote")))).isEqualTo(saved);

        site.acme.check(to);
        assertThat(from.refused(site.acme.as("etcdctl put /last late")))
                .contains("PermissionDenied");
    }

    private void switchBack() {
        Manual.Section steps = manual.open(SWITCH_BACK);
        site.second.run(steps.next("backup verify"));
        String erase = steps.next("erase");
        first.run(erase);
        setUpStandby(first, SECOND);
        switchAsPlanned(site.second, first, SECOND);
        site.second.run(erase);
        setUpStandby(site.second, PROD);
        verify();
        checkStandbyFollows();
    }

    @Test
    @Order(Order.DEFAULT + 1)
    @Follows(GIVE_UP_GROUP)
    void givingUpAGroupRestoresItsTenantsUnderTheirNames() {
        first.run("lattice backup now");
        Host.loseDisks(site.g2);
        first.until(adviceWithout(site.g2), "Give group g2 up");

        Manual.Section steps = manual.open(GIVE_UP_GROUP);
        assertThat(first.run(steps.next("--lost"))).contains("acme");
        first.run(steps.next("--into"));
        first.run(steps.next("node remove"));

        verify();
        site.addSecondGroup();
        first.run("lattice tenant move acme --to g2");
        startStandbyOver();
    }

    @Test
    @Order(Order.DEFAULT + 2)
    @Follows({SAVE_SNAPSHOT, RESTORE_SNAPSHOT})
    void snapshotBringsBackOneTenantAndAdmitsNoOther() {
        Manual.Section save = manual.open(SAVE_SNAPSHOT);
        first.run(save.next("snapshot save"));
        first.run(save.next("snapshot status"));

        Manual.Section steps = manual.open(RESTORE_SNAPSHOT);
        onEach(site.production(), steps.next(Host.STOP));
        onEach(site.g1, steps.next("snapshot restore"));

        onEach(site.g1, steps.next(Host.START));
        site.g1.forEach(Host::awaitReady);
        assertThat(first.run(steps.next("endpoint health"))).contains("/last");
        first.run(steps.next("--take-over"));

        first.untilHealthy("lattice status");
        assertThat(first.refused(site.acme.as("etcdctl get /last"))).contains("PermissionDenied");
        closeSite();
    }

    private void verify() {
        Manual.Section steps = manual.open(VERIFY);
        first.untilHealthy(steps.next("lattice status"));
        first.run(steps.next("backup now"));
        site.check(first);
    }

    private void setUpStandby(Host host, String location) {
        Manual.Section steps = manual.open(SET_UP_STANDBY);
        host.run(steps.next("tenant create") + (host == site.second ? "" : " --group g2"));
        site.follower = host.keepRunning(steps.next("follow").replace(PROD, location), FOLLOWING);
        host.until(steps.next("backup status"), "arriving");
    }

    private void startStandbyOver() {
        site.stopFollower();
        site.second.run(manual.open(START_OVER).next("--start-over") + " --yes");
        site.follower = site.second.keepRunning(followCommand(), FOLLOWING);
        checkStandbyFollows();
    }

    private static String followCommand() {
        return Manual.blocksOf(SET_UP_STANDBY).get(1).text();
    }

    private void checkStandbyFollows() {
        site.acme.write(first);
        long written = revision(first.run(site.acme.as("etcdctl get /absent -w json")));
        Host.awaitLog(site.follower, FOLLOWING + " " + written + ",");
    }

    private static void onEach(List<Host> hosts, String script) {
        hosts.forEach(host -> host.run(script));
    }

    /// Returns the command in backticks that some output advises.
    /// Returns both commands that ask for advice, with the names of some lost hosts.
    private String adviceWithout(List<Host> lost) {
        Manual.Section steps = manual.open(RECOVER);
        return steps.next("lattice recover")
                + "\n"
                + steps.next("--without")
                        .replace(
                                "host2,host3",
                                String.join(",", lost.stream().map(Host::name).toList()));
    }

    private static String advice(String output, String start) {
        return find(output.replaceAll("\\s+", " "), "`(" + start + "[^`]*)`");
    }

    private static long revision(String output) {
        return Long.parseLong(find(output, "revision\\W+(\\d+)"));
    }

    private static String find(String output, String pattern) {
        Matcher found = Pattern.compile(pattern).matcher(output);
        assertThat(found.find()).as("%s in %s", pattern, output).isTrue();
        return found.group(1);
    }

    /// Waits until the next second begins, and returns it as the commands take it.
    private static String nextSecond() {
        long next = Instant.now().getEpochSecond() + 1;
        Await.until(
                "the next second begins", Host.LIMIT, () -> Instant.now().getEpochSecond() >= next);
        return "@" + next;
    }
}
