package io.lattice.cli.backup.restore;

import static io.lattice.statemachine.apply.StoreDriver.KEYSPACE;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.lattice.cli.terminal.Progress;
import io.lattice.proto.command.Command;
import io.lattice.proto.store.BackupMark;
import io.lattice.proto.store.ClockSetback;
import io.lattice.server.backup.format.Bases;
import io.lattice.server.backup.format.Link;
import io.lattice.server.backup.format.ObjectName;
import io.lattice.server.backup.format.Provenance;
import io.lattice.server.backup.format.Segments;
import io.lattice.server.backup.format.Timeline;
import io.lattice.server.backup.format.TimelineId;
import io.lattice.server.backup.objects.Location;
import io.lattice.server.backup.objects.S3Options;
import io.lattice.statemachine.apply.StoreDriver;
import io.lattice.statemachine.backup.KeyspaceSnapshot;
import io.lattice.statemachine.mvcc.ReadView;
import io.lattice.statemachine.mvcc.SweepLimits;
import io.lattice.statemachine.transfer.HistoryExport;
import io.lattice.statemachine.txn.Outcome;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/// A store and its backup in a folder. The test decides when a segment or a base is written.
final class RecordedBackup implements AutoCloseable {

    static final TimelineId TIMELINE = new TimelineId("default", "0123456789abcdef");

    final StoreDriver driver;
    final Archive archive;
    final List<ClockSetback> setbacks = new ArrayList<>();
    private final Path folder;
    private final TimelineId id;
    private Link link = new Link("", ByteString.EMPTY);
    private long sequence;
    private long revision = 1;
    private long second;

    RecordedBackup(Path root, SweepLimits limits) throws IOException {
        this(root, limits, root.resolve("backup"), TIMELINE);
    }

    /// Creates another store that writes a timeline to a given folder.
    RecordedBackup(Path root, SweepLimits limits, Path folder, TimelineId id) throws IOException {
        this.folder = folder;
        this.id = id;
        this.driver = StoreDriver.create(root, limits);
        Location location = new Location.Folder(folder);
        this.archive = new Archive(location, location.open(S3Options.NONE, Map.of()), root);
        at(1_700_000_000);
        hold();
    }

    void at(long now) {
        second = now;
        driver.setSecond(now);
    }

    long second() {
        return second;
    }

    /// Writes a segment, and does not move the mark.
    ObjectName.Segment orphan() throws IOException {
        return (ObjectName.Segment) Objects.requireNonNull(ObjectName.parse(write().name()));
    }

    ObjectName.Segment segment() throws IOException {
        link = write();
        ObjectName.Segment name =
                (ObjectName.Segment) Objects.requireNonNull(ObjectName.parse(link.name()));
        sequence = name.sequence();
        revision = name.revision();
        hold();
        return name;
    }

    private Link write() throws IOException {
        try (ReadView view = driver.store().view()) {
            ObjectName.Segment name =
                    new ObjectName.Segment(
                            sequence + 1,
                            revision + 1,
                            view.revision(KEYSPACE),
                            second + 1,
                            driver.log().size());
            driver.step();
            return Segments.write(
                            archive.store(),
                            id,
                            name,
                            new Provenance("g1", "", "", ""),
                            link,
                            setbacks,
                            sink -> {
                                HistoryExport export = new HistoryExport(view, KEYSPACE, sink);
                                export.changes(name.first());
                                export.end(false);
                            })
                    .link();
        }
    }

    /// Writes a segment and a base with its state.
    ObjectName.Base base() throws IOException {
        ObjectName.Segment segment = segment();
        ObjectName.Base name = new ObjectName.Base(sequence, revision, segment.second(), 0);
        try (ReadView view = driver.store().view()) {
            Bases.write(
                    archive.store(),
                    id,
                    name,
                    new Provenance("g1", "", "", ""),
                    link,
                    new KeyspaceSnapshot(view, KEYSPACE, "3.7.0", () -> {}));
        }
        return name;
    }

    /// Begins another chain at the current revision, as a leader does after a gap.
    void skip() {
        link = new Link("", ByteString.EMPTY);
        sequence += 2;
        revision = driver.store().keyspaces().get(KEYSPACE).revision();
        hold();
    }

    private void hold() {
        long version = driver.store().keyspaces().get(KEYSPACE).backup().getVersion();
        BackupMark.Builder mark =
                BackupMark.newBuilder().setVersion(version + 1).setHeld(true).setRevision(revision);
        assertThat(
                        driver.apply(
                                Command.newBuilder()
                                        .setKeyspace(KEYSPACE)
                                        .setBackupMark(mark)
                                        .build()))
                .isInstanceOf(Outcome.Applied.class);
    }

    Path file(ObjectName name) {
        return folder.resolve(id.path(name));
    }

    Timeline timeline() throws IOException {
        return Timeline.list(archive.store(), id);
    }

    Restore plan(RestoreTarget target) throws IOException {
        return archive.with(Selection.NONE.allowingOlder(true)).plan(id.tenant(), null, target);
    }

    ScratchCopy restore(RestoreTarget target) throws IOException {
        Restore restore = plan(target);
        return archive.copy(restore, restore.revision(), Progress.NONE);
    }

    @Override
    public void close() {
        driver.close();
    }
}
