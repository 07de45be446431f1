package io.lattice.statemachine.mvcc;

import io.lattice.statemachine.storage.Cursor;
import io.lattice.statemachine.storage.StoreReader;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/// The part of each live record that a scan reads. A scan may still pass more than was asked for,
/// for example for a single key or for a superseded record.
@FunctionalInterface
interface RecordPart {
    /// The header and the value.
    RecordPart WHOLE = LiveRecords::get;

    /// What `current` holds, which omits an out-of-line value. See [KeyReader#scanWithoutValues].
    RecordPart STORED = (_, live, _) -> live.value();

    /// The header, for callers that do not need the sizes of the records.
    RecordPart HEADER = new Header(null);

    /// Reads the part of the record at the cursor.
    ///
    /// @param revision the revision of the scan; the value of a newer record may be missing
    byte[] read(StoreReader store, Cursor live, long revision);

    /// Only the header. At an older revision, it is the header of some record that the key has had
    /// since then, which is the exact one if the key has not changed.
    ///
    /// @param sizes receives the full size of each record of an interval before the sink gets it
    record Header(@Nullable LongConsumer sizes) implements RecordPart {
        @Override
        public byte[] read(StoreReader store, Cursor live, long revision) {
            byte[] header = LiveRecords.header(live);
            if (sizes != null) {
                sizes.accept(LiveRecords.bytes(live));
            }
            return header;
        }
    }
}
