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

/// Counts the network traffic between this process and one other node. Outgoing connections are
/// counted by the other node's address. Incoming connections are counted by the Raft identity that
/// their requests name. Counting a message costs two additions.
///
/// Thread-safe. The instances are shared by the whole process.
public final class PeerTraffic {
    /// The header that identifies the sender of requests to Lattice's own peer service.
    static final Metadata.Key<String> SENDER =
            Metadata.Key.of("lattice-peer", Metadata.ASCII_STRING_MARSHALLER);

    /// The maximum number of sender identities that are tracked. Further identities count as
    /// unknown.
    private static final int SENDERS_MAX = 1_000;

    private static final Map<String, PeerTraffic> TO = new ConcurrentHashMap<>();
    private static final Map<String, PeerTraffic> FROM = new ConcurrentHashMap<>();

    private final LongAdder sentBytes = new LongAdder();
    private final LongAdder receivedBytes = new LongAdder();
    private final LongAdder failures = new LongAdder();
    private final DurationHistogram roundTrips = DurationHistogram.ofPeers();

    private PeerTraffic() {}

    /// Returns the counters for outgoing connections to a node.
    ///
    /// @param address "host:port" of the other node's Raft port
    public static PeerTraffic to(String address) {
        return TO.computeIfAbsent(address, _ -> new PeerTraffic());
    }

    /// Returns the counters for incoming connections from a node.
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

    /// Returns the number of streams that broke or could not be opened.
    public long failures() {
        return failures.sum();
    }

    /// Returns the round-trip times of requests to which the other node responds without waiting.
    public DurationHistogram roundTrips() {
        return roundTrips;
    }

    /// Returns call options that make a call's stream count towards these counters.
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
            noteClosed(status);
        }
    }

    private void noteClosed(Status status) {
        if (!status.isOk() && status.getCode() != Status.Code.CANCELLED) {
            failures.increment();
        }
    }

    /// A gRPC server tracer that counts the bytes of one incoming stream on the Raft port.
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

        /// Creates a tracer.
        ///
        /// @param sender the sender's counters; null if the requests will identify the sender
        private Taken(@Nullable PeerTraffic sender) {
            named = sender != null;
            peer = sender == null ? new PeerTraffic() : sender;
        }

        /// Returns the tracer of the call that is being started on this thread.
        static @Nullable Taken current() {
            return KEY.get();
        }

        @Override
        public Context filterContext(Context context) {
            return context.withValue(KEY, this);
        }

        /// Records the sender's identity. Called for each request, never concurrently.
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

        @Override
        public void streamClosed(Status status) {
            peer.noteClosed(status);
        }
    }
}
