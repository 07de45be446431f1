package io.lattice.gateway.lease;

import io.grpc.Status;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.lattice.gateway.admission.Share;
import io.lattice.gateway.rpc.CallPlace;
import io.lattice.gateway.rpc.ErrorMapper;
import io.lattice.gateway.rpc.StreamHandover;
import io.lattice.proto.etcdserverpb.LeaseKeepAliveRequest;
import io.lattice.proto.etcdserverpb.LeaseKeepAliveResponse;
import io.lattice.proto.etcdserverpb.ResponseHeader;
import io.lattice.raft.write.ProposalFailure;
import java.util.ArrayDeque;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Serves one `LeaseKeepAlive` stream. Each request gets its response once the lease has been
/// renewed.
///
/// The number of pending requests and unread responses is bounded. At the bound, the stream stops
/// reading requests from the client. When the client half-closes, the stream ends after all
/// responses are sent. A failed renewal ends the stream immediately, as in etcd.
///
/// The state is guarded by the stream's monitor. Requests arrive on gRPC's threads, and results
/// arrive on the threads of [Renewals].
final class KeepAliveStream implements StreamObserver<LeaseKeepAliveRequest> {
    private static final Logger LOG = LoggerFactory.getLogger(KeepAliveStream.class);

    /// Limit on the requests in flight.
    private static final int WINDOW = 256;

    private final ServerCallStreamObserver<LeaseKeepAliveResponse> call;
    private final Renewer renewer;
    private final Share inFlight;
    private final CallPlace place = CallPlace.current();
    private final Permit permit;
    private final Supplier<ResponseHeader> header;
    private final Consumer<KeepAliveStream> ended;

    /// The leases of the requests that have no response yet.
    private final ArrayDeque<Long> unanswered = new ArrayDeque<>(1);

    private int toRequest;
    private boolean requestsEnded;
    private boolean over;

    /// Renews a lease; see [Renewals#renew(long, Renewals.Answer)].
    interface Renewer {
        void renew(long lease, Renewals.Answer answer);
    }

    /// Checks whether the client is authorized to renew a lease.
    interface Permit {
        /// Runs one of the two callbacks, on this thread or another. May throw the exception
        /// instead of passing it to `refused`.
        void ask(long lease, Runnable permitted, Consumer<RuntimeException> refused);
    }

    /// Creates the stream.
    ///
    /// @param inFlight the tenant's allowance of keepalives in flight; the stream fails if it is
    ///     used up
    /// @param permit checked before each renewal
    /// @param header supplies the response header; called when a request arrives
    /// @param ended called when the stream has ended
    KeepAliveStream(
            ServerCallStreamObserver<LeaseKeepAliveResponse> call,
            Renewer renewer,
            Share inFlight,
            Permit permit,
            Supplier<ResponseHeader> header,
            Consumer<KeepAliveStream> ended) {
        this.call = call;
        this.renewer = renewer;
        this.inFlight = inFlight;
        this.permit = permit;
        this.header = header;
        this.ended = ended;
    }

    /// Starts reading requests. Must be called within the service method that created the stream.
    void start() {
        call.disableAutoRequest();
        call.setOnCancelHandler(this::cancelled);
        call.setOnReadyHandler(this::requestMore);
        call.request(WINDOW);
    }

    @Override
    public void onNext(LeaseKeepAliveRequest request) {
        ResponseHeader before;
        synchronized (this) {
            if (over) {
                return;
            }
            unanswered.add(request.getID());
        }
        Status refusal = inFlight.takeOrRefuse(1);
        if (refusal != null) {
            fail(refusal.asRuntimeException());
            return;
        }
        place.hold();
        long id = request.getID();
        try {
            before = header.get();
            permit.ask(id, () -> renew(id, before), this::failRenewal);
        } catch (RuntimeException e) {
            failRenewal(e);
        }
    }

    private void endRenewal() {
        inFlight.release(1);
        place.release();
    }

    private void failRenewal(RuntimeException cause) {
        endRenewal();
        fail(cause);
    }

    private void renew(long id, ResponseHeader before) {
        renewer.renew(
                id,
                new Renewals.Answer() {
                    @Override
                    public void renewed(long ttlSeconds) {
                        endRenewal();
                        answer(before, id, ttlSeconds);
                    }

                    @Override
                    public void failed(ProposalFailure failure) {
                        failRenewal(ErrorMapper.status(failure).asRuntimeException());
                    }
                });
    }

    private synchronized void answer(ResponseHeader before, long id, long ttlSeconds) {
        if (over) {
            return;
        }
        unanswered.removeFirstOccurrence(id);
        toRequest++;
        try {
            call.onNext(
                    LeaseKeepAliveResponse.newBuilder()
                            .setHeader(before)
                            .setID(id)
                            .setTTL(ttlSeconds)
                            .build());
            requestMore();
            endIfDone();
        } catch (RuntimeException e) {
            fail(e);
        }
    }

    private synchronized void requestMore() {
        if (!over && !requestsEnded && toRequest > 0 && call.isReady()) {
            int count = toRequest;
            toRequest = 0;
            call.request(count);
        }
    }

    private synchronized void fail(RuntimeException cause) {
        if (over) {
            return;
        }
        end();
        try {
            call.onError(ErrorMapper.status(cause).asRuntimeException());
        } catch (RuntimeException e) {
            // The call is over already.
            LOG.debug("a keepalive stream could not be failed", e);
        }
    }

    private void endIfDone() {
        if (requestsEnded && unanswered.isEmpty() && !over) {
            end();
            call.onCompleted();
        }
    }

    private synchronized void cancelled() {
        end();
    }

    private void end() {
        over = true;
        ended.accept(this);
    }

    /// Ends the stream because the node is stopping. The client continues on another node.
    void stop() {
        fail(ErrorMapper.status(ProposalFailure.STOPPED).asRuntimeException());
    }

    /// Lets another member continue the stream. A lease that is renewed twice comes to no harm. Must be
    /// called on the call's event loop.
    synchronized void handOver() {
        List<LeaseKeepAliveRequest> requests =
                unanswered.stream()
                        .map(id -> LeaseKeepAliveRequest.newBuilder().setID(id).build())
                        .toList();
        fail(StreamHandover.status(requests, "").asRuntimeException());
    }

    /// The client has gone.
    @Override
    public void onError(Throwable t) {
        LOG.trace("a keepalive stream was cut", t);
        cancelled();
    }

    @Override
    public synchronized void onCompleted() {
        requestsEnded = true;
        endIfDone();
    }
}
