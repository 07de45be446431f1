package io.lattice.statemachine.inspect;

import com.google.common.base.Ascii;
import com.google.protobuf.ByteString;
import io.lattice.proto.inspect.ScanPosition;
import io.lattice.proto.inspect.ScanRevisions;
import io.lattice.proto.inspect.SearchRequest;
import io.lattice.proto.inspect.SearchResponse;
import io.lattice.proto.inspect.TreeEntry;
import io.lattice.statemachine.mvcc.Change;
import io.lattice.statemachine.mvcc.KeyRange;
import io.lattice.statemachine.mvcc.PassingScans;
import io.lattice.statemachine.mvcc.RecordCodec;
import java.nio.charset.StandardCharsets;
import java.util.HashSet;
import java.util.Set;

/// Reads one page of `Search`.
public final class SearchPage {
    private final InspectedView page;
    private final PassingScans scans;
    private final ScanRevisions revisions;
    private final String wanted;
    private final SearchResponse.Builder response = SearchResponse.newBuilder();

    /// One transaction can delete a key twice.
    private final Set<ByteString> listed = new HashSet<>();

    private SearchPage(InspectedView page, PassingScans scans, SearchRequest request) {
        this.page = page;
        this.scans = scans;
        this.revisions = page.revisions(request.getRevision(), request.getFrom());
        this.wanted = folded(request.getText());
    }

    public static SearchResponse read(InspectedView page, SearchRequest request) {
        KeyRange range = page.readable(request.getPrefix());
        try (PassingScans scans = page.view().passing(page.keyspace())) {
            return new SearchPage(page, scans, request).search(range, request);
        }
    }

    private SearchResponse search(KeyRange range, SearchRequest request) {
        ScanPosition from = request.getFrom();
        ScanPosition next;
        if (request.getDeleted()) {
            next = ChangeSteps.scan(page, scans, range, revisions, from, this::examineChange);
        } else {
            KeySteps steps = new KeySteps(page.budget(), this::examineKey);
            scans.keys(page.rest(range, from), revisions.getRead(), steps);
            next = steps.next(revisions.getRead());
        }
        if (next != null) {
            response.setNext(next);
        }
        return response.setRevisions(revisions).setDeleted(request.getDeleted()).build();
    }

    private boolean examineKey(byte[] key, byte[] record) {
        if (folded(RecordCodec.userKey(key)).contains(wanted)) {
            add(TreePage.entry(key, record));
        }
        return true;
    }

    /// Lists a key at its last deletion, unless it was created again.
    private void examineChange(Change change) {
        if (change.isDeletion()
                && folded(change.userKey()).contains(wanted)
                && page.keys().get(change.key(), revisions.getRead()) == null
                && scans.lastDeletion(change.key(), revisions.getRead()) == change.revision()
                && listed.add(change.userKey())) {
            add(
                    TreeEntry.newBuilder()
                            .setKey(change.userKey())
                            .setModRevision(change.revision())
                            .build());
        }
    }

    private void add(TreeEntry entry) {
        response.addEntries(entry);
        page.budget().addRow(entry.getSerializedSize());
    }

    /// Returns one character for each byte, with the ASCII letters in lower case.
    private static String folded(ByteString bytes) {
        return Ascii.toLowerCase(bytes.toString(StandardCharsets.ISO_8859_1));
    }
}
