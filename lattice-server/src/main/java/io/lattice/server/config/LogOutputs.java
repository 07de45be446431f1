package io.lattice.server.config;

import java.util.List;

/// Where the log goes.
///
/// @param targets `stdout`, `stderr`, or the absolute path of a file; at least one
/// @param fileBytesMax size of one file; the full one is kept under another name
/// @param filesMax such older files that are kept
public record LogOutputs(List<String> targets, long fileBytesMax, int filesMax) {
    /// The process' standard output.
    public static final String STDOUT = "stdout";

    /// The process' standard error.
    public static final String STDERR = "stderr";

    public LogOutputs {
        targets = ConfigKeys.TELEMETRY_LOG_OUTPUTS.require(List.copyOf(targets));
        ConfigKeys.TELEMETRY_LOG_FILE_BYTES.require(fileBytesMax);
        ConfigKeys.TELEMETRY_LOG_FILES.require(filesMax);
    }
}
