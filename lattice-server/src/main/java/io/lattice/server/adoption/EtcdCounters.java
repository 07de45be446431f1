package io.lattice.server.adoption;

import com.google.common.primitives.Doubles;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// What the metrics of one member of etcd say.
///
/// @param member the member's ID in hexadecimal digits
/// @param calls all calls so far by their kind, except the adoption's own
/// @param streams the calls of all clients that are open and may last, by their method
/// @param knowsAdoption whether the member has counted a call of the adoption
record EtcdCounters(
        String member,
        Map<String, Long> calls,
        Map<String, Long> streams,
        boolean knowsAdoption,
        long quotaBytes) {
    private static final Pattern SAMPLE = Pattern.compile("(\\w+)(\\{.*}|) (\\S+)");
    private static final Set<String> LASTING =
            Set.of("Watch", "LeaseKeepAlive", "Lock", "Campaign", "Observe");

    /// Reads a member's page `/metrics`.
    ///
    /// @param own the value of `client_api_version` in the adoption's own calls
    static EtcdCounters parse(String page, String own) throws SourceException {
        String member = "";
        long quota = 0;
        Map<String, Long> calls = new HashMap<>();
        Map<String, Long> open = new HashMap<>();
        for (String line : page.lines().toList()) {
            Matcher sample = SAMPLE.matcher(line);
            Double parsed = sample.matches() ? Doubles.tryParse(sample.group(3)) : null;
            if (parsed == null) {
                continue;
            }
            long value = parsed.longValue();
            String method = label(line, "method");
            switch (sample.group(1)) {
                case "etcd_server_id" -> member = label(line, "server_id");
                case "etcd_server_quota_backend_bytes" -> quota = value;
                case "etcd_server_client_requests_total" -> calls.put(kind(line), value);
                case "etcd_http_received_total" -> calls.put("v2 " + method, value);
                case "grpc_server_started_total" -> open.merge(method, value, Long::sum);
                case "grpc_server_handled_total" -> open.merge(method, -value, Long::sum);
                default -> {}
            }
        }
        if (member.isEmpty() || open.isEmpty()) {
            throw new SourceException(
                    "a metrics URL does not lead to etcd's /metrics: the page lacks etcd's request counters");
        }
        // Lattice itself looks for v2 keys.
        calls.remove("v2 GET");
        boolean knowsAdoption = calls.keySet().removeIf(kind -> kind.endsWith(" " + own));
        open.keySet().retainAll(LASTING);
        // A page is no snapshot, so it may show more ended keepalives than started ones.
        open.values().removeIf(count -> count <= 0);
        return new EtcdCounters(member, calls, open, knowsAdoption, quota);
    }

    private static String kind(String line) {
        return label(line, "type") + " calls of client version " + label(line, "api_version");
    }

    private static String label(String line, String suffix) {
        int start = line.indexOf(suffix + "=\"");
        int value = start + suffix.length() + 2;
        return start < 0 ? "" : line.substring(value, Math.max(value, line.indexOf('"', value)));
    }
}
