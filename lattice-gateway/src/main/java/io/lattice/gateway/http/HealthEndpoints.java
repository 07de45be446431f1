package io.lattice.gateway.http;

import com.google.gson.JsonObject;
import io.lattice.gateway.health.HealthChecks;
import io.lattice.gateway.health.HealthChecks.Check;
import io.lattice.gateway.health.HealthChecks.Probe;
import io.lattice.gateway.health.NodeHealth;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.QueryStringDecoder;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Serves the HTTP endpoints `/healthz`, `/readyz`, `/livez`, `/health` and `/version`. They need
/// no authentication and accept only GET. They are available on the client port and, for probes
/// without TLS, on the metrics port.
///
/// `/livez`, `/health` and `/version` behave as in etcd's `server/etcdserver/api/etcdhttp`.
/// `/readyz` returns a Lattice-specific body.
public final class HealthEndpoints {
    private static final HttpReply OK = HttpReply.text(HttpResponseStatus.OK, "ok\n");

    private final NodeHealth node;
    private final HealthChecks checks;

    /// Creates the endpoints for a node.
    ///
    /// @param node the node to report on
    public HealthEndpoints(NodeHealth node) {
        this.node = node;
        this.checks = new HealthChecks(node);
    }

    /// Returns the checks, which hold the result counts of these endpoints.
    public HealthChecks checks() {
        return checks;
    }

    /// Serves a request if its path is one of these endpoints.
    ///
    /// @param answer receives the response, possibly later and on any thread
    /// @return whether the path is one of these endpoints
    public boolean serve(HttpMethod method, QueryStringDecoder target, Consumer<HttpReply> answer) {
        Runnable endpoint = endpoint(target, answer);
        if (endpoint == null) {
            return false;
        }
        if (method.equals(HttpMethod.GET)) {
            endpoint.run();
        } else {
            answer.accept(HttpReply.methodNotAllowed());
        }
        return true;
    }

    private @Nullable Runnable endpoint(QueryStringDecoder target, Consumer<HttpReply> answer) {
        return switch (target.path()) {
            case "/healthz" -> () -> answer.accept(OK);
            case "/readyz" -> () -> readyz(target, answer);
            case "/livez" ->
                    () -> check(Probe.LIVEZ, notExcluded(Probe.LIVEZ, target), target, answer);
            case "/health" -> () -> health(target, answer);
            case "/version" -> () -> version(answer);
            default -> single(target, answer);
        };
    }

    /// Returns the handler for a single check, such as `/readyz/linearizable_read`, or null.
    private @Nullable Runnable single(QueryStringDecoder target, Consumer<HttpReply> answer) {
        for (Probe probe : Probe.values()) {
            for (Check check : probe.checks()) {
                if (target.path().equals("/" + probe + "/" + check)) {
                    return () -> check(probe, List.of(check), target, answer);
                }
            }
        }
        return null;
    }

    private static List<Check> notExcluded(Probe probe, QueryStringDecoder target) {
        Set<String> excluded = values(target, "exclude");
        return probe.checks().stream()
                .filter(check -> !excluded.contains(check.toString()))
                .toList();
    }

    /// Runs checks and responds in etcd's format.
    private void check(
            Probe probe,
            List<Check> wanted,
            QueryStringDecoder target,
            Consumer<HttpReply> answer) {
        boolean verbose = target.parameters().containsKey("verbose");
        checks.run(
                probe,
                wanted,
                ended -> {
                    boolean passed = ended.values().stream().allMatch(String::isEmpty);
                    StringBuilder lines = new StringBuilder();
                    if (verbose || !passed) {
                        ended.forEach((check, failure) ->
                                lines.append(
                                        failure.isEmpty()
                                                ? "[+]" + check + " ok\n"
                                                : "[-]" + check + " failed: " + failure + "\n"));
                    }
                    answer.accept(
                            passed
                                    ? HttpReply.text(HttpResponseStatus.OK, lines + "ok\n")
                                    : HttpReply.text(
                                            HttpResponseStatus.SERVICE_UNAVAILABLE, lines + "\n"));
                });
    }

    private void health(QueryStringDecoder target, Consumer<HttpReply> answer) {
        boolean linearizable = !"true".equals(first(target, "serializable"));
        Set<String> excluded = values(target, "exclude");
        String alarm =
                node.alarms().stream()
                        .filter(name -> !excluded.contains(name))
                        .findFirst()
                        .orElse("");
        if (!alarm.isEmpty()) {
            answer.accept(health("ALARM " + alarm));
        } else if (linearizable && !node.hasLeader()) {
            answer.accept(health("RAFT NO LEADER"));
        } else {
            node.read(
                    linearizable,
                    failure ->
                            answer.accept(health(failure == null ? "" : "RANGE ERROR:" + failure)));
        }
    }

    /// Builds and counts a response of `/health`.
    ///
    /// @param reason why the node is unhealthy; empty if it is healthy
    private HttpReply health(String reason) {
        boolean healthy = reason.isEmpty();
        checks.countHealth(healthy);
        JsonObject body = new JsonObject();
        body.addProperty("health", Boolean.toString(healthy));
        body.addProperty("reason", reason);
        // etcd sets no content type, so Go's HTTP library reports text. Errors end with a newline.
        return healthy
                ? HttpReply.text(HttpResponseStatus.OK, body.toString())
                : HttpReply.text(HttpResponseStatus.SERVICE_UNAVAILABLE, body + "\n");
    }

    private void version(Consumer<HttpReply> answer) {
        JsonObject body = new JsonObject();
        node.versions().forEach(body::addProperty);
        answer.accept(HttpReply.json(HttpResponseStatus.OK, body.toString()));
    }

    private void readyz(QueryStringDecoder target, Consumer<HttpReply> answer) {
        Set<String> excluded = values(target, "exclude");
        NodeHealth.Readiness readiness = node.readiness();
        checks.run(
                Probe.READYZ,
                notExcluded(Probe.READYZ, target),
                ended -> {
                    Map<String, Boolean> conditions = conditions(readiness, ended);
                    conditions.keySet().removeAll(excluded);
                    answer.accept(readyz(readiness, conditions));
                });
    }

    /// Returns the readiness conditions, omitting those whose check was excluded. During a CORRUPT
    /// alarm, all members except those that the alarm names still serve reads.
    private Map<String, Boolean> conditions(
            NodeHealth.Readiness readiness, Map<Check, String> ended) {
        Map<String, Boolean> conditions = new LinkedHashMap<>();
        boolean linearizable = ended.containsKey(Check.LINEARIZABLE_READ);
        if (linearizable) {
            conditions.put("cp_cache_fresh", readiness.cpCacheFresh());
        }
        conditions.put("routing_epoch_valid", readiness.routingEpochValid());
        if (linearizable) {
            conditions.put("leader_elected", readiness.leaderElected());
        }
        if (linearizable || ended.containsKey(Check.SERIALIZABLE_READ)) {
            conditions.put(
                    "can_serve_reads",
                    passed(ended, Check.SERIALIZABLE_READ)
                            && passed(ended, Check.LINEARIZABLE_READ));
        }
        conditions.put("adapters_ready", readiness.adaptersReady());
        if (!passed(ended, Check.NON_LEARNER)) {
            conditions.put("non_learner", false);
        }
        if (ended.containsKey(Check.DATA_CORRUPTION) && node.isCorrupt()) {
            conditions.put("data_intact", false);
        }
        return conditions;
    }

    private static boolean passed(Map<Check, String> ended, Check check) {
        return ended.getOrDefault(check, "").isEmpty();
    }

    private static HttpReply readyz(
            NodeHealth.Readiness readiness, Map<String, Boolean> conditions) {
        boolean ready = !conditions.containsValue(false);
        JsonObject shown = new JsonObject();
        conditions.forEach(shown::addProperty);
        JsonObject body = new JsonObject();
        body.addProperty("ready", ready);
        body.add("conditions", shown);
        body.addProperty("manifest_digest", readiness.manifestDigest());
        body.addProperty("routing_epoch", readiness.routingEpoch());
        body.addProperty("cache_age_seconds", readiness.cacheAgeSeconds());
        return HttpReply.json(
                ready ? HttpResponseStatus.OK : HttpResponseStatus.SERVICE_UNAVAILABLE,
                body.toString());
    }

    private static String first(QueryStringDecoder target, String parameter) {
        return target.parameters().getOrDefault(parameter, List.of("")).getFirst();
    }

    private static Set<String> values(QueryStringDecoder target, String parameter) {
        return Set.copyOf(target.parameters().getOrDefault(parameter, List.of()));
    }
}
