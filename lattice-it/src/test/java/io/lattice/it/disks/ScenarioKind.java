package io.lattice.it.disks;

import java.util.Arrays;
import java.util.Locale;
import java.util.function.Function;

/// The scenarios whose file operations are enumerated. Those with the most operations come first.
enum ScenarioKind {
    TAKEOVER(StartingNode.Takeover::new),
    RESTORE(RestoredNode.FromSnapshot::new),
    INSTALLATION(NodeInGroup.Installation::new),
    REPAIR(Repair::new),
    FIRST_START(StartingNode.FirstStart::new),
    RESTART(StartingNode.Restart::new),
    BACKUP_RESTORE(RestoredNode.FromBackup::new),
    CHECKPOINT(RunningNode.Checkpoint::new),
    BACKUP(StartingNode.Backup::new),
    MEMBER_CHANGE(NodeInGroup.MemberChange::new),
    CONFLICTING_SEGMENT(site -> new NodeInGroup.Conflict(site, true)),
    CONFLICTING_TAIL(site -> new NodeInGroup.Conflict(site, false)),
    VOTE(site -> new NodeInGroup.Election(site, GroupScenario.OTHER_PEER)),
    CANDIDACY(site -> new NodeInGroup.Election(site, GroupScenario.VICTIM)),
    FLUSH(RunningNode.Flush::new),
    NEW_SEGMENT(RunningNode.NewSegment::new),
    PURGE(RunningNode.Purge::new),
    SCAN(RunningNode.Scan::new);

    private final Function<Scenario.Site, Scenario> factory;

    ScenarioKind(Function<Scenario.Site, Scenario> factory) {
        this.factory = factory;
    }

    static ScenarioKind named(String name) {
        return Arrays.stream(values())
                .filter(kind -> kind.toString().equals(name))
                .findAny()
                .orElseThrow(() ->
                        new IllegalArgumentException(
                                "unknown scenario \"%s\": expected one of %s"
                                        .formatted(name, Arrays.toString(values()))));
    }

    Scenario create(Scenario.Site site) {
        return factory.apply(site);
    }

    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
}
