package io.lattice.statemachine.inspect;

import com.google.protobuf.ByteString;
import io.lattice.proto.inspect.BrowseRequest;
import io.lattice.proto.inspect.BrowseResponse;
import io.lattice.proto.inspect.ScanPosition;
import io.lattice.proto.inspect.ScanRevisions;
import io.lattice.proto.inspect.TreeEntry;
import io.lattice.statemachine.mvcc.KeyRange;
import io.lattice.statemachine.mvcc.RecordCodec;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/// Reads one page of `Browse`. It seeks past each folder and takes its number of keys from the counts
/// in memory, so the time does not depend on the size of the folders.
public final class TreePage {
    private final InspectedView page;
    private final Folders folders;
    private final BrowseResponse.Builder response = BrowseResponse.newBuilder();

    /// The folder at which the last scan has stopped.
    private @Nullable ByteString found;

    private TreePage(InspectedView page, Folders folders) {
        this.page = page;
        this.folders = folders;
    }

    public static BrowseResponse read(InspectedView page, BrowseRequest request) {
        return new TreePage(page, Folders.of(request.getPrefix(), request.getSeparator()))
                .read(request);
    }

    private BrowseResponse read(BrowseRequest request) {
        KeyRange range = page.readable(request.getPrefix());
        ScanRevisions revisions = page.revisions(request.getRevision(), request.getFrom());
        long revision = revisions.getRead();
        if (!request.hasFrom()) {
            response.setTotal(page.count(range, revision));
        }
        KeySteps steps = new KeySteps(page.budget(), this::addKey);
        page.keys().scanWithoutValues(page.rest(range, request.getFrom()), revision, steps);
        while (found != null) {
            KeyRange folder = Prefixes.range(page.keyspace(), found);
            add(
                    TreeEntry.newBuilder()
                            .setKey(found)
                            .setFolder(page.count(folder, revision))
                            .build());
            found = null;
            page.keys()
                    .scanWithoutValues(
                            KeyRange.between(folder.upper(), range.upper()), revision, steps);
        }
        ScanPosition next = steps.next(revision);
        if (next != null) {
            response.setNext(next);
        }
        return response.setRevisions(revisions).build();
    }

    private boolean addKey(byte[] key, byte[] record) {
        int end = folders.end(key, 1);
        if (end > folders.start()) {
            found = RecordCodec.userKey(Arrays.copyOf(key, end));
            return false;
        }
        add(entry(key, record));
        return true;
    }

    private void add(TreeEntry entry) {
        response.addEntries(entry);
        page.budget().addRow(entry.getSerializedSize());
    }

    static TreeEntry entry(byte[] key, byte[] record) {
        return TreeEntry.newBuilder()
                .setKey(RecordCodec.userKey(key))
                .setValueBytes(RecordCodec.valueBytes(record))
                .setModRevision(RecordCodec.modRevision(record))
                .setLease(RecordCodec.lease(record))
                .build();
    }
}
