package io.lattice.server.config;

import java.util.List;

/// The destinations of the node's log, and the rotation settings of log files.
///
/// @param targets the destinations, each `stdout`, `stderr`, or an absolute file path; at least one
/// @param fileBytesMax the size at which a log file is rotated
/// @param filesMax the number of rotated files to keep
public record LogOutputs(List<String> targets, long fileBytesMax, int filesMax) {
    /// The target name of the process's standard output.
    public static final String STDOUT = "stdout";

    /// The target name of the process's standard error.
    public static final String STDERR = "stderr";

    public LogOutputs {
        targets = ConfigKeys.TELEMETRY_LOG_OUTPUTS.require(List.copyOf(targets));
        ConfigKeys.TELEMETRY_LOG_FILE_BYTES.require(fileBytesMax);
        ConfigKeys.TELEMETRY_LOG_FILES.require(filesMax);
    }
}
