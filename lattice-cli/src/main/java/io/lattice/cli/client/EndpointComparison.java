package io.lattice.cli.client;

import io.grpc.Deadline;
import io.grpc.Status;
import io.lattice.gateway.groups.Blocking;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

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
    ///
    /// @param deadline the end of the request that waits for the result, or null
    static Status of(List<Endpoint> endpoints, @Nullable Deadline deadline)
            throws InterruptedException {
        Map<String, List<String>> lives = lives(endpoints, timeout(deadline));
        // A shorter attempt could miss the endpoint that has differed.
        for (int attempt = 1;
                attempt < ATTEMPTS && lives.size() > 1 && timeout(deadline).equals(TIMEOUT);
                attempt++) {
            Thread.sleep(PAUSE);
            lives = lives(endpoints, TIMEOUT);
        }
        String clusters =
                lives.entrySet().stream()
                        .map(life ->
                                "%s (incarnation %s)"
                                        .formatted(
                                                String.join(",", life.getValue()), life.getKey()))
                        .collect(Collectors.joining(" and "));
        return lives.size() <= 1
                ? Status.OK
                : Status.FAILED_PRECONDITION.withDescription(
                        "the endpoints belong to different clusters, or to different copies of one: %s. Pass --endpoints of one cluster only. Run `lattice status` for details."
                                .formatted(clusters));
    }

    /// Leaves half of the remaining time to the request.
    private static Duration timeout(@Nullable Deadline deadline) {
        return deadline == null
                ? TIMEOUT
                : Duration.ofNanos(
                        Math.min(
                                TIMEOUT.toNanos(),
                                deadline.timeRemaining(TimeUnit.NANOSECONDS) / 2));
    }

    private static Map<String, List<String>> lives(List<Endpoint> endpoints, Duration timeout)
            throws InterruptedException {
        Deadline deadline = Blocking.deadline(timeout);
        Map<String, List<String>> lives = new LinkedHashMap<>();
        Blocking.askAll(endpoints, endpoint -> endpoint.identify(deadline))
                .forEach((endpoint, life) ->
                        lives.computeIfAbsent(life, _ -> new ArrayList<>()).add(endpoint.name()));
        lives.remove("");
        return lives;
    }
}
