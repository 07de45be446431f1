package io.lattice.statemachine.inspect;

import com.google.common.base.Ascii;
import com.google.protobuf.ByteString;
import io.lattice.proto.inspect.ScanPosition;
import io.lattice.proto.inspect.ScanRevisions;
import io.lattice.proto.inspect.SearchRequest;
import io.lattice.proto.inspect.SearchResponse;
import io.lattice.proto.inspect.TreeEntry;
import io.lattice.statemachine.mvcc.KeyRange;
import io.lattice.statemachine.mvcc.PassingScans;
import io.lattice.statemachine.mvcc.RecordCodec;
import java.nio.charset.StandardCharsets;

/// Reads one page of `Search`.
public final class SearchPage {
    private SearchPage() {}

    public static SearchResponse read(InspectedView page, SearchRequest request) {
        KeyRange range = page.readable(request.getPrefix());
        ScanRevisions revisions = page.revisions(request.getRevision(), request.getFrom());
        SearchResponse.Builder response = SearchResponse.newBuilder().setRevisions(revisions);
        String wanted = folded(request.getText());
        KeySteps steps =
                new KeySteps(
                        page.budget(),
                        (key, record) -> {
                            if (folded(RecordCodec.userKey(key)).contains(wanted)) {
                                TreeEntry entry = TreePage.entry(key, record);
                                response.addEntries(entry);
                                page.budget().addRow(entry.getSerializedSize());
                            }
                            return true;
                        });
        try (PassingScans scans = page.view().passing(page.keyspace())) {
            scans.keys(page.rest(range, request.getFrom()), revisions.getRead(), steps);
        }
        ScanPosition next = steps.next(revisions.getRead());
        return (next == null ? response : response.setNext(next)).build();
    }

    /// Returns one character for each byte, with the ASCII letters in lower case.
    private static String folded(ByteString bytes) {
        return Ascii.toLowerCase(bytes.toString(StandardCharsets.ISO_8859_1));
    }
}
