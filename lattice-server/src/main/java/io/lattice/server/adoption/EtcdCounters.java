package io.lattice.server.adoption;

import com.google.common.primitives.Doubles;
import java.util.HashMap;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// What the metrics of one member of etcd say about its clients.
///
/// @param member the member's ID
/// @param calls all gRPC calls so far, except those with the adoption's own label
/// @param streams the calls of all clients that are open and may last
record EtcdCounters(String member, long calls, long streams) {
    private static final Pattern SAMPLE = Pattern.compile("(\\w+)\\{(.*)} (\\S+)");
    private static final Pattern LASTING =
            Pattern.compile("grpc_method=\"(Watch|LeaseKeepAlive|Lock|Campaign|Observe)\"");

    /// Reads a member's page `/metrics`.
    ///
    /// @param label the value of `client_api_version` in the adoption's own calls
    static EtcdCounters parse(String page, String label) throws SourceException {
        String member = "";
        boolean counted = false;
        long calls = 0;
        Map<String, Long> open = new HashMap<>();
        for (String line : page.lines().toList()) {
            Matcher sample = SAMPLE.matcher(line);
            Double value = sample.matches() ? Doubles.tryParse(sample.group(3)) : null;
            if (value == null) {
                continue;
            }
            String labels = sample.group(2);
            switch (sample.group(1)) {
                case "etcd_server_id" -> member = labels;
                case "etcd_server_client_requests_total" -> {
                    if (!labels.contains("client_api_version=\"" + label + "\"")) {
                        calls += value.longValue();
                    }
                }
                case "grpc_server_started_total" -> {
                    counted = true;
                    count(open, labels, value.longValue());
                }
                case "grpc_server_handled_total" -> count(open, labels, -value.longValue());
                default -> {}
            }
        }
        if (member.isEmpty() || !counted) {
            throw new SourceException(
                    "found a page without etcd's counters of calls; allowed etcd's /metrics");
        }
        // A page is no snapshot, so it may show more ended keepalives than started ones.
        return new EtcdCounters(
                member, calls, open.values().stream().mapToLong(count -> Math.max(0, count)).sum());
    }

    boolean isOf(long memberId) {
        return member.equals("server_id=\"%x\"".formatted(memberId));
    }

    private static void count(Map<String, Long> open, String labels, long change) {
        Matcher method = LASTING.matcher(labels);
        if (method.find()) {
            open.merge(method.group(1), change, Long::sum);
        }
    }
}
