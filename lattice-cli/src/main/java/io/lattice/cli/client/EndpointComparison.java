package io.lattice.cli.client;

import io.grpc.Deadline;
import io.grpc.Status;
import io.lattice.gateway.groups.Blocking;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/// Checks that the endpoints of a command belong to one cluster. Otherwise their order would decide
/// which cluster the command changes.
final class EndpointComparison {
    /// A slower endpoint is checked only if the command fails over to it.
    private static final Duration TIMEOUT = Duration.ofMillis(1_500);

    /// The nodes of a recovered cluster take up its new life within a few seconds.
    private static final int ATTEMPTS = 5;

    private static final Duration PAUSE = Duration.ofSeconds(1);

    private EndpointComparison() {}

    /// Returns OK, or the reason why the endpoints may not be used together.
    static Status of(List<Endpoint> endpoints) throws InterruptedException {
        Map<String, List<String>> lives = lives(endpoints);
        for (int attempt = 1; attempt < ATTEMPTS && lives.size() > 1; attempt++) {
            Thread.sleep(PAUSE);
            lives = lives(endpoints);
        }
        String clusters =
                lives.entrySet().stream()
                        .map(life ->
                                "%s (life %s)"
                                        .formatted(
                                                String.join(",", life.getValue()), life.getKey()))
                        .collect(Collectors.joining(" and "));
        return lives.size() <= 1
                ? Status.OK
                : Status.FAILED_PRECONDITION.withDescription(
                        "found different clusters at %s; allowed --endpoints of one cluster. `lattice status` says more"
                                .formatted(clusters));
    }

    private static Map<String, List<String>> lives(List<Endpoint> endpoints)
            throws InterruptedException {
        Deadline deadline = Blocking.deadline(TIMEOUT);
        Map<String, List<String>> lives = new LinkedHashMap<>();
        Blocking.askAll(endpoints, endpoint -> endpoint.identify(deadline))
                .forEach((endpoint, life) ->
                        lives.computeIfAbsent(life, _ -> new ArrayList<>()).add(endpoint.name()));
        lives.remove("");
        return lives;
    }
}
