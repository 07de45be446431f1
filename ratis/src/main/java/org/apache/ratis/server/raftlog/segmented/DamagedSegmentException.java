package org.apache.ratis.server.raftlog.segmented;

import java.io.File;
import java.io.IOException;
import org.jspecify.annotations.NullMarked;

/// Signals that a log segment can be read, but does not hold what was written.
@NullMarked
public final class DamagedSegmentException extends IOException {
    private static final long serialVersionUID = 1L;

    DamagedSegmentException(File file, long index, IOException cause) {
        super(
                "%s is damaged: entry %d can't be read (%s). See \"A damaged file\" in docs/troubleshooting.md"
                        .formatted(file, index, cause),
                cause);
    }
}
