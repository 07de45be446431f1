package io.lattice.cli.backup.restore;

import io.lattice.cli.terminal.Progress;
import io.lattice.server.backup.format.Bases;
import io.lattice.server.backup.format.Link;
import io.lattice.server.backup.format.ObjectName;
import io.lattice.server.backup.format.Timeline;
import io.lattice.statemachine.backup.KeyspaceRestore;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/// Downloads and verifies the snapshot in one base, and shows the progress.
final class BaseSource implements KeyspaceRestore.Source {
    private final Prefetch objects;
    private final Timeline timeline;
    private final ObjectName.Base base;
    private final Progress progress;
    private @Nullable Link link;

    BaseSource(Prefetch objects, Timeline timeline, ObjectName.Base base, Progress progress) {
        this.objects = objects;
        this.timeline = timeline;
        this.base = base;
        this.progress = progress;
    }

    @Override
    public void writeTo(OutputStream out) throws IOException {
        progress.begin("loading " + timeline.id().tenant(), timeline.bytes(List.of(base)));
        InputStream object = progress.counting(objects.open(timeline.id().path(base)));
        link = Bases.read(object, timeline.id(), base, out);
    }

    /// Returns the link by which the next segment names its predecessor. The base must have been read.
    Link link() {
        return Objects.requireNonNull(link);
    }
}
