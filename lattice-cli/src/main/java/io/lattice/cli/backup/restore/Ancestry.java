package io.lattice.cli.backup.restore;

import com.google.protobuf.ByteString;
import io.lattice.cli.terminal.Progress;
import io.lattice.proto.etcdserverpb.RangeRequest;
import io.lattice.proto.etcdserverpb.ResponseHeader;
import io.lattice.proto.mvccpb.KeyValue;
import io.lattice.server.backup.format.ObjectName;
import io.lattice.server.backup.format.Timeline;
import io.lattice.statemachine.txn.RangeReader;
import java.io.IOException;
import java.util.List;

/// Tells by their data whether two timelines without tenant ids belong to one tenant. A restored or
/// forced tenant begins with keys that the earlier timeline had at the same revisions. A tenant that
/// has only got the name begins with keys of its own.
record Ancestry(Archive archive) {

    private static final ByteString ALL_KEYS = ByteString.copyFrom(new byte[1]);

    /// Returns whether the data shows that a timeline does not descend from an earlier one. This may
    /// restore both into the work directory, one after the other.
    boolean isBroken(Timeline earlier, Timeline later) throws IOException {
        List<Timeline.Span> spans = earlier.spans();
        if (spans.isEmpty() || later.bases().isEmpty()) {
            return false;
        }

        ObjectName start = later.bases().getFirst();
        if (start.revision() < spans.getFirst().first().revision()) {
            return true;
        }
        try {
            return differ(earlier, later, start);
        } catch (IOException e) {
            throw new IOException(
                    "cannot check whether timeline %s belongs to the same tenant as timeline %s (--former-owner skips this check): %s"
                            .formatted(later.id(), earlier.id(), e.getMessage()),
                    e);
        }
    }

    private boolean differ(Timeline earlier, Timeline later, ObjectName start) throws IOException {
        List<Timeline.Span> spans = earlier.spans();
        List<KeyValue> inherited =
                read(
                        archive.plan(later, Point.endOf(start)),
                        RangeRequest.newBuilder()
                                .setKey(ALL_KEYS)
                                .setRangeEnd(ALL_KEYS)
                                .setMaxModRevision(spans.getLast().last().revision())
                                .setLimit(1));
        if (inherited.isEmpty()) {
            return false;
        }
        KeyValue key = inherited.getFirst();
        // The key had this value from its last change until the later timeline branched off.
        long revision =
                spans.stream()
                        .filter(span -> span.last().revision() >= key.getModRevision())
                        .mapToLong(span -> Math.max(span.first().revision(), key.getModRevision()))
                        .min()
                        .orElseThrow();
        return !inherited.equals(
                read(
                        archive.plan(earlier, new RestoreTarget.Revision(revision)),
                        RangeRequest.newBuilder().setKey(key.getKey())));
    }

    private List<KeyValue> read(Restore restore, RangeRequest.Builder range) throws IOException {
        try (ScratchCopy copy = archive.copy(restore, restore.revision(), Progress.NONE)) {
            return RangeReader.read(
                            copy.view().keyspace(copy.keyspace()),
                            range.build(),
                            ResponseHeader.getDefaultInstance())
                    .getKvsList();
        }
    }
}
