package io.lattice.server.observability;

import io.grpc.Attributes;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerStreamTracer;
import io.grpc.ServiceDescriptor;
import io.grpc.Status;
import io.lattice.gateway.methods.MethodTrait;
import io.lattice.gateway.methods.ServerFailures;
import io.lattice.gateway.wire.GoneClients;
import io.lattice.gateway.wire.PackedMessages;
import io.lattice.proto.etcdserverpb.AuthGrpc;
import io.lattice.proto.etcdserverpb.ClusterGrpc;
import io.lattice.proto.etcdserverpb.KVGrpc;
import io.lattice.raft.metrics.DurationHistogram;
import io.lattice.statemachine.metrics.Timings;
import io.prometheus.client.Collector;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Records the metrics of gRPC calls on the client port: counts, status codes, durations and bytes.
/// As a server stream tracer it sees every call, including calls to unknown methods. It runs on the
/// event loops, and each call costs one small object, two clock reads and a few striped counter
/// updates.
///
/// The set of methods is fixed at startup, so clients cannot create metric labels by inventing
/// method names. Durations are not recorded for calls that may stay open indefinitely, such as
/// Watch, LeaseKeepAlive, Lock and Campaign.
public final class CallMetrics extends ServerStreamTracer.Factory {
    private static final Status.Code[] CODES = Status.Code.values();

    /// The lowest bucket bound that the standard gRPC histogram exports.
    private static final double GRPC_BOUND_MIN_SECONDS = 0.005;

    private final Map<String, Method> methods = new HashMap<>();
    private final Method unknown =
            new Method("", "unknown", MethodDescriptor.MethodType.UNKNOWN, false);
    private final LongAdder receivedBytes = new LongAdder();
    private final LongAdder sentBytes = new LongAdder();
    private final ClientVersions versions = new ClientVersions();

    /// Creates the counters for the methods of the given services.
    ///
    /// @param services the services whose methods are counted separately
    public CallMetrics(Collection<ServiceDescriptor> services) {
        for (ServiceDescriptor service : services) {
            for (MethodDescriptor<?, ?> method : service.getMethods()) {
                methods.put(
                        method.getFullMethodName(),
                        new Method(
                                service.getName(),
                                String.valueOf(method.getBareMethodName()),
                                method.getType(),
                                MethodTrait.UNTIMED.appliesTo(method)));
            }
        }
    }

    @Override
    public ServerStreamTracer newServerStreamTracer(String fullMethodName, Metadata headers) {
        Method method = methods.getOrDefault(fullMethodName, unknown);
        method.started.increment();
        versions.count(headers, method.grpcType.equals("unary"));
        return new CallTracer(method, headers);
    }

    /// The counters of one gRPC method.
    private static final class Method {
        private final String service;
        private final String name;
        private final String grpcType;
        private final boolean waits;
        private final LongAdder started = new LongAdder();
        private final LongAdder received = new LongAdder();
        private final LongAdder sent = new LongAdder();
        private final LongAdder[] handled = new LongAdder[CODES.length];
        private final DurationHistogram durations = DurationHistogram.ofRequests();
        private final Timings timings = Timings.ofRequests();

        Method(String service, String name, MethodDescriptor.MethodType type, boolean waits) {
            this.service = service;
            this.name = name;
            this.waits = waits;
            this.grpcType =
                    switch (type) {
                        case UNARY, UNKNOWN -> "unary";
                        case CLIENT_STREAMING -> "client_stream";
                        case SERVER_STREAMING -> "server_stream";
                        case BIDI_STREAMING -> "bidi_stream";
                    };
            for (int i = 0; i < handled.length; i++) {
                handled[i] = new LongAdder();
            }
        }

        /// Returns the method's name in snake case, such as `delete_range`.
        private String operation() {
            return name.replaceAll("([a-z])([A-Z])", "$1_$2").toLowerCase(Locale.ROOT);
        }

        /// Returns the method's `type` in etcd's histogram of requests, or null if it has none.
        private @Nullable String requestType() {
            if (service.equals(AuthGrpc.SERVICE_NAME)) {
                return name.startsWith("Auth") ? name : "Auth" + name;
            }
            return switch (name) {
                case "Range", "Put", "DeleteRange", "Txn", "LeaseGrant", "LeaseRevoke", "Alarm" ->
                        name;
                case "Compact" -> "Compaction";
                default -> null;
            };
        }

        /// Returns whether the method belongs to etcd's API. Unknown methods count as etcd's.
        private boolean isEtcd() {
            return !service.startsWith("grpc.") && !service.startsWith("lattice.");
        }
    }

    /// Records the messages, bytes and outcome of one call. Runs on the call's event loop.
    private final class CallTracer extends ServerStreamTracer {
        private final Method method;
        private final Metadata headers;
        private final long beganNanos = System.nanoTime();
        private Attributes connection = Attributes.EMPTY;

        CallTracer(Method method, Metadata headers) {
            this.method = method;
            this.headers = headers;
        }

        @Override
        public void serverCallStarted(ServerCallInfo<?, ?> call) {
            connection = call.getAttributes();
        }

        @Override
        public void inboundMessage(int number) {
            method.received.increment();
        }

        @Override
        public void outboundMessage(int number) {
            method.sent.add(1L + PackedMessages.furtherMessages());
        }

        @Override
        public void inboundWireSize(long bytes) {
            receivedBytes.add(bytes);
        }

        @Override
        public void outboundWireSize(long bytes) {
            sentBytes.add(bytes + PackedMessages.furtherBytes());
        }

        @Override
        public void streamClosed(Status status) {
            Status.Code code = GoneClients.code(status, connection);
            long nanos = System.nanoTime() - beganNanos;
            if (code == Status.Code.CANCELLED && !method.waits) {
                code = GoneClients.codeOfCancelled(nanos, headers);
            }
            method.handled[code.value()].increment();
            if (!method.waits) {
                method.durations.record(nanos);
                method.timings.of(code == Status.Code.OK).record(nanos);
            }
        }
    }

    /// The call totals since startup, from which the status page computes rates.
    ///
    /// @param errors the number of calls that [the server failed][ServerFailures]
    public record Totals(long requests, long errors, long receivedBytes, long sentBytes) {}

    /// Returns the totals over all methods of the etcd API.
    public Totals totals() {
        return totals(Method::isEtcd);
    }

    /// Returns the numbers of puts, with the bytes of all methods.
    public Totals puts() {
        return totals(method -> method.name.equals("Put"));
    }

    private Totals totals(Predicate<Method> counted) {
        long requests = 0;
        long errors = 0;
        for (Method method : all()) {
            if (counted.test(method)) {
                requests += method.started.sum();
                for (Status.Code code : CODES) {
                    if (ServerFailures.include(code, method.waits)) {
                        errors += method.handled[code.value()].sum();
                    }
                }
            }
        }
        return new Totals(requests, errors, receivedBytes.sum(), sentBytes.sum());
    }

    /// Returns the number of writes that ended with an unknown outcome, which etcd calls failed
    /// proposals.
    long undecidedWrites() {
        long count = 0;
        for (Method method : methods.values()) {
            if (MethodTrait.KEY_WRITE.appliesTo(method.service + "/" + method.name)) {
                count += method.handled[Status.Code.UNAVAILABLE.value()].sum();
            }
        }
        return count;
    }

    /// Returns the number of successful range requests.
    long ranges() {
        return Stream.of(KVGrpc.getRangeMethod(), KVGrpc.getRangeStreamMethod())
                .map(method -> methods.get(method.getFullMethodName()))
                .filter(Objects::nonNull)
                .mapToLong(method -> method.handled[Status.Code.OK.value()].sum())
                .sum();
    }

    private List<Method> all() {
        List<Method> all = new ArrayList<>(methods.values());
        all.add(unknown);
        return all;
    }

    /// Adds the call metrics to a scrape.
    void collect(MetricFamilies families) {
        String[] grpc = {"grpc_service", "grpc_method", "grpc_type"};
        MetricFamilies.Family started =
                families.labelled(
                        "grpc_server_started_total", Collector.Type.COUNTER, "Calls begun.", grpc);
        MetricFamilies.Family handled =
                families.labelled(
                        "grpc_server_handled_total",
                        Collector.Type.COUNTER,
                        "Calls ended, by status code; every method has a line for OK.",
                        "grpc_service",
                        "grpc_method",
                        "grpc_type",
                        "grpc_code");
        MetricFamilies.Family received =
                families.labelled(
                        "grpc_server_msg_received_total",
                        Collector.Type.COUNTER,
                        "Messages received.",
                        grpc);
        MetricFamilies.Family sent =
                families.labelled(
                        "grpc_server_msg_sent_total",
                        Collector.Type.COUNTER,
                        "Messages sent.",
                        grpc);
        MetricFamilies.Family durations =
                families.labelled(
                        "grpc_server_handling_seconds",
                        Collector.Type.HISTOGRAM,
                        "How long calls took; those whose length the client decides are left out.",
                        grpc);
        for (Method method : methods.values()) {
            String[] labels = {method.service, method.name, method.grpcType};
            DurationHistogram.Reading took = method.durations.read();
            if (took.count() > 0) {
                durations.add(took.from(GRPC_BOUND_MIN_SECONDS), labels);
            }
            started.add(method.started.sum(), labels);
            received.add(method.received.sum(), labels);
            sent.add(method.sent.sum(), labels);
            for (Status.Code code : CODES) {
                long count = method.handled[code.value()].sum();
                if (count > 0 || code == Status.Code.OK) {
                    handled.add(count, method.service, method.name, method.grpcType, goName(code));
                }
            }
        }
        families.counter(
                "etcd_network_client_grpc_received_bytes_total",
                "Bytes of requests.",
                receivedBytes.sum());
        families.counter(
                "etcd_network_client_grpc_sent_bytes_total",
                "Bytes of responses.",
                sentBytes.sum());
        versions.collect(families);
        collectRequests(families);
        collectPromotions(families);
        collectAdapter(families);
    }

    private void collectRequests(MetricFamilies families) {
        MetricFamilies.Family durations =
                families.labelled(
                        "etcd_server_request_duration_seconds",
                        Collector.Type.HISTOGRAM,
                        "How long requests took.",
                        "type",
                        "success");
        for (Method method : methods.values()) {
            String type = method.requestType();
            if (type != null && method.isEtcd()) {
                durations.add(method.timings, type);
            }
        }
    }

    private void collectPromotions(MetricFamilies families) {
        Method promote = methods.get(ClusterGrpc.getMemberPromoteMethod().getFullMethodName());
        if (promote == null) {
            return;
        }
        families.labelled(
                        "etcd_server_learner_promote_successes",
                        MetricFamilies.BARE_COUNTER,
                        "Learners that were promoted through this member.")
                .add(promote.handled[Status.Code.OK.value()].sum());
        MetricFamilies.Family failures =
                families.labelled(
                        "etcd_server_learner_promote_failures",
                        MetricFamilies.BARE_COUNTER,
                        "Promotions that failed, by status code.",
                        "Reason");
        for (Status.Code code : CODES) {
            long count = promote.handled[code.value()].sum();
            if (code != Status.Code.OK && count > 0) {
                failures.add(count, goName(code));
            }
        }
    }

    private void collectAdapter(MetricFamilies families) {
        MetricFamilies.Family requests =
                families.labelled(
                        "lattice_adapter_etcd_requests_total",
                        Collector.Type.COUNTER,
                        "Calls of the etcd API begun, by operation.",
                        "operation");
        MetricFamilies.Family errors =
                families.labelled(
                        "lattice_adapter_etcd_errors_total",
                        Collector.Type.COUNTER,
                        "Calls of the etcd API that failed, by operation and status code;"
                                + " CANCELLED: by the client.",
                        "operation",
                        "code");
        MetricFamilies.Family durations =
                families.labelled(
                        "lattice_adapter_etcd_request_duration_seconds",
                        Collector.Type.HISTOGRAM,
                        "How long calls took; those whose length the client decides are left out.",
                        "operation");
        for (Method method : all()) {
            if (!method.isEtcd()) {
                continue;
            }
            String operation = method.operation();
            requests.add(method.started.sum(), operation);
            for (Status.Code code : CODES) {
                long count = method.handled[code.value()].sum();
                if (code != Status.Code.OK && (count > 0 || code == Status.Code.UNAVAILABLE)) {
                    errors.add(count, operation, code.name());
                }
            }
            if (!method.waits && (method.started.sum() > 0 || method.name.equals("Range"))) {
                durations.add(method.durations, operation);
            }
        }
    }

    /// Returns the name that gRPC for Go, and therefore etcd, uses for a status code.
    static String goName(Status.Code code) {
        return switch (code) {
            case OK -> "OK";
            case CANCELLED -> "Canceled";
            default -> {
                StringBuilder name = new StringBuilder();
                for (String word : code.name().split("_", -1)) {
                    name.append(word.charAt(0)).append(word.substring(1).toLowerCase(Locale.ROOT));
                }
                yield name.toString();
            }
        };
    }
}
