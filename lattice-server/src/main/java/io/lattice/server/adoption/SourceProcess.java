package io.lattice.server.adoption;

/// What tells one process of etcd from another, as the lines of its metrics say it. A missing line is an empty string.
///
/// @param start also changes when the host's clock is set
record SourceProcess(String member, String start) {
    static SourceProcess of(String metrics) {
        return new SourceProcess(
                line(metrics, "etcd_server_id{"), line(metrics, "process_start_time_seconds "));
    }

    private static String line(String metrics, String prefix) {
        return metrics.lines().filter(line -> line.startsWith(prefix)).findFirst().orElse("");
    }

    boolean hasStart() {
        return !start.isEmpty();
    }
}
