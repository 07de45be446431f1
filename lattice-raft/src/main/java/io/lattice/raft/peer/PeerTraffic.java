package io.lattice.raft.peer;

import com.google.protobuf.ByteString;
import io.grpc.CallOptions;
import io.grpc.ClientStreamTracer;
import io.grpc.Context;
import io.grpc.Metadata;
import io.grpc.ServerStreamTracer;
import io.grpc.Status;
import io.lattice.raft.metrics.DurationHistogram;
import io.lattice.raft.metrics.PeerLink;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;

/// Counts what goes between this process and the other nodes: on the connections that it opens by their address, on those that
/// it takes by the identity that their requests name. A message costs two additions.
///
/// Thread-safe. There is one for a process, as gRPC's channels are configured once for all.
public final class PeerTraffic {
    /// Names the sender of requests of our own channel.
    static final Metadata.Key<String> SENDER =
            Metadata.Key.of("lattice-peer", Metadata.ASCII_STRING_MARSHALLER);

    /// Further identities count as unknown.
    private static final int SENDERS_MAX = 1_000;

    private static final Map<String, PeerTraffic> TO = new ConcurrentHashMap<>();
    private static final Map<String, PeerTraffic> FROM = new ConcurrentHashMap<>();

    private final LongAdder sentBytes = new LongAdder();
    private final LongAdder receivedBytes = new LongAdder();
    private final LongAdder failures = new LongAdder();
    private final DurationHistogram roundTrips = DurationHistogram.ofPeers();

    private PeerTraffic() {}

    /// Of the connections that this process opens.
    ///
    /// @param address "host:port" of the other node's Raft port
    public static PeerTraffic to(String address) {
        return TO.computeIfAbsent(address, _ -> new PeerTraffic());
    }

    /// Of the connections that the Raft port takes.
    ///
    /// @param raftId the other node's identity, or [PeerLink#UNKNOWN]
    public static PeerTraffic from(String raftId) {
        String sender =
                FROM.size() < SENDERS_MAX || FROM.containsKey(raftId) ? raftId : PeerLink.UNKNOWN;
        return FROM.computeIfAbsent(sender, _ -> new PeerTraffic());
    }

    public long sentBytes() {
        return sentBytes.sum();
    }

    public long receivedBytes() {
        return receivedBytes.sum();
    }

    /// Streams that broke or could not be opened.
    public long failures() {
        return failures.sum();
    }

    /// How long the other node took to answer a request that waits for nothing.
    public DurationHistogram roundTrips() {
        return roundTrips;
    }

    /// Options with which a call's stream is counted.
    public CallOptions counted(CallOptions options) {
        return options.withStreamTracerFactory(
                new ClientStreamTracer.Factory() {
                    @Override
                    public ClientStreamTracer newClientStreamTracer(
                            ClientStreamTracer.StreamInfo info, Metadata headers) {
                        return new Opened();
                    }
                });
    }

    private final class Opened extends ClientStreamTracer {
        @Override
        public void outboundWireSize(long bytes) {
            sentBytes.add(bytes);
        }

        @Override
        public void inboundWireSize(long bytes) {
            receivedBytes.add(bytes);
        }

        @Override
        public void streamClosed(Status status) {
            if (!status.isOk() && status.getCode() != Status.Code.CANCELLED) {
                failures.increment();
            }
        }
    }

    /// Counts the streams of the Raft port, as a tracer of its server.
    static final class Taken extends ServerStreamTracer {
        private static final Context.Key<Taken> KEY = Context.key("lattice-peer-traffic");

        static final ServerStreamTracer.Factory FACTORY =
                new ServerStreamTracer.Factory() {
                    @Override
                    public ServerStreamTracer newServerStreamTracer(
                            String method, Metadata headers) {
                        String sender = headers.get(SENDER);
                        boolean told = sender != null || method.startsWith(PeerWire.SERVICE + "/");
                        return new Taken(
                                told ? from(sender == null ? PeerLink.UNKNOWN : sender) : null);
                    }
                };

        private volatile PeerTraffic peer;
        private boolean named;

        /// @param sender null if the requests will say who sends
        private Taken(@Nullable PeerTraffic sender) {
            named = sender != null;
            peer = sender == null ? new PeerTraffic() : sender;
        }

        /// That of the call which is being begun on this thread.
        static @Nullable Taken current() {
            return KEY.get();
        }

        @Override
        public Context filterContext(Context context) {
            return context.withValue(KEY, this);
        }

        /// Notes who sends. Called for each request, one at a time.
        void isFrom(ByteString raftId) {
            if (!named) {
                named = true;
                PeerTraffic nobody = peer;
                PeerTraffic known = from(raftId.toStringUtf8());
                peer = known;
                known.receivedBytes.add(nobody.receivedBytes.sum());
                known.sentBytes.add(nobody.sentBytes.sum());
            }
        }

        @Override
        public void inboundWireSize(long bytes) {
            peer.receivedBytes.add(bytes);
        }

        @Override
        public void outboundWireSize(long bytes) {
            peer.sentBytes.add(bytes);
        }
    }
}
