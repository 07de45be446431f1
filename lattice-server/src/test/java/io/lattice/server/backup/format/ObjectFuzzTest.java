package io.lattice.server.backup.format;

import static org.assertj.core.api.Assertions.assertThat;

import com.code_intelligence.jazzer.junit.FuzzTest;
import io.lattice.proto.history.HistoryRecord;
import io.lattice.server.backup.objects.BadObjectException;
import io.lattice.statemachine.backup.SnapshotFile;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.zip.GZIPOutputStream;
import org.junit.jupiter.api.Test;

/// Any bytes are a whole segment or base, or a bad object. A fuzzer cannot guess checksums, so the
/// bytes are also tried as the content of a segment, with its hash and its compression added.
class ObjectFuzzTest {
    private static final TimelineId TIMELINE = new TimelineId("acme", "0123456789abcdef");
    private static final ObjectName.Segment SEGMENT = new ObjectName.Segment(1, 2, 4, 1, 0);
    private static final ObjectName.Base BASE = new ObjectName.Base(1, 4, 1, 0);

    @FuzzTest
    void anyObject(byte[] data) throws IOException {
        readSegment(data);
        readSegment(sealed(data));
        readBase(data);
    }

    @Test
    void theSeedsAreWholeObjects() throws IOException {
        assertThat(readSegment(seed("segment"))).isTrue();
        assertThat(readSegment(sealed(seed("records")))).isTrue();
        assertThat(readBase(seed("base"))).isTrue();
    }

    private static boolean readSegment(byte[] object) throws IOException {
        List<HistoryRecord> records = new ArrayList<>();
        try {
            Segments.read(new ByteArrayInputStream(object), TIMELINE, SEGMENT, null, records::add);
        } catch (BadObjectException refused) {
            assertThat(refused).hasMessageStartingWith(TIMELINE.path(SEGMENT));
            assertThat(records).noneMatch(HistoryRecord::hasBoundary);
            return false;
        }
        assertThat(records.removeLast().getBoundary().getRevision()).isEqualTo(SEGMENT.revision());
        assertThat(records)
                .noneMatch(HistoryRecord::hasBoundary)
                .filteredOn(HistoryRecord::hasChange)
                .extracting(record -> record.getChange().getRevision())
                .isSorted()
                .allMatch(
                        revision -> revision >= SEGMENT.first() && revision <= SEGMENT.revision());
        return true;
    }

    private static boolean readBase(byte[] object) throws IOException {
        ByteArrayOutputStream copy = new ByteArrayOutputStream();
        try {
            Bases.read(new ByteArrayInputStream(object), TIMELINE, BASE, copy);
        } catch (BadObjectException refused) {
            assertThat(refused).hasMessageStartingWith(TIMELINE.path(BASE));
            return false;
        }
        byte[] snapshot = copy.toByteArray();
        byte[] database = Arrays.copyOf(snapshot, snapshot.length - 32);
        assertThat(snapshot).endsWith(SnapshotFile.sha256().digest(database));
        return true;
    }

    private static byte[] sealed(byte[] content) throws IOException {
        ByteArrayOutputStream object = new ByteArrayOutputStream();
        try (OutputStream gzip = new GZIPOutputStream(object)) {
            gzip.write(content);
            gzip.write(SnapshotFile.sha256().digest(content));
        }
        return object.toByteArray();
    }

    private static byte[] seed(String name) throws IOException {
        try (InputStream in =
                ObjectFuzzTest.class.getResourceAsStream(
                        "ObjectFuzzTestInputs/anyObject/" + name)) {
            return in.readAllBytes();
        }
    }
}
