package io.lattice.gateway.lock;

import io.grpc.Context;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.lattice.gateway.admission.ClientId;
import io.lattice.gateway.admission.Pool;
import io.lattice.gateway.admission.Share;
import io.lattice.gateway.admission.Tenant;
import io.lattice.gateway.auth.Credentials;
import io.lattice.gateway.kv.KvService;
import io.lattice.gateway.lease.LeaseService;
import io.lattice.gateway.rpc.ErrorMapper;
import io.lattice.gateway.rpc.Headers;
import io.lattice.raft.GroupHandle;
import io.lattice.raft.write.ProposalFailure;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Runs lock and election calls, which may wait for a long time. Each call gets a virtual thread,
/// which is interrupted when the client goes away or the node stops. A call that has to wait
/// occupies a place, which is one of its tenant's limited slots for waiting calls. A call that
/// retains much data occupies several places, and a call that gets no place fails. Thread-safe.
public final class WaitingCalls {
    private static final Logger LOG = LoggerFactory.getLogger(WaitingCalls.class);

    private final BlockingTenantClient calls;
    private final Pool places;
    private final Set<Thread> running = ConcurrentHashMap.newKeySet();
    private volatile boolean stopping;

    /// Creates a runner whose calls use this node's KV and lease services.
    public WaitingCalls(
            GroupHandle group, Headers headers, KvService keys, LeaseService leases, Pool places) {
        this.places = places;
        this.calls = new BlockingTenantClient(group, headers, keys, leases);
    }

    /// The blocking body of a lock or election call.
    ///
    /// @param <T> the response type
    interface Steps<T> {
        /// Runs the call's steps in order.
        ///
        /// @param client receives the responses
        void run(BlockingTenantClient calls, Client<T> client) throws InterruptedException;
    }

    /// The slots that one call holds of its tenant's limit on waiting calls. Used only by the
    /// call's thread.
    static final class Place {
        /// The amount of heap that one slot represents.
        private static final int PLACE_BYTES = 16 << 10;

        private final Share places;
        private long taken;

        private Place(Share places) {
            this.places = places;
        }

        /// Takes a slot if the call has none yet, and returns whether the call holds one.
        boolean tryTake() {
            if (taken == 0 && places.tryTake(1)) {
                taken = 1;
            }
            return taken > 0;
        }

        /// Takes a slot if the call has none yet.
        ///
        /// @throws StatusRuntimeException if the tenant has no slot left
        void take() {
            take(0);
        }

        /// Takes a slot, plus further slots for a large key or value that the call keeps while it
        /// waits.
        ///
        /// @throws StatusRuntimeException if the tenant has too few slots left
        void take(int keptBytes) {
            // The watch has a copy of the key.
            long missing = 1 + 2L * keptBytes / PLACE_BYTES - taken;
            if (missing > 0) {
                places.take(missing);
                taken += missing;
            }
        }

        private void release() {
            places.release(taken);
            taken = 0;
        }
    }

    /// The client's side of a waiting call: its response stream, a signal that the stream is
    /// writable, and the call's slot.
    ///
    /// @param <T> the response type
    record Client<T>(ServerCallStreamObserver<T> observer, Semaphore ready, Place place) {
        /// Sends a response, blocking until the stream is writable.
        void send(T response) throws InterruptedException {
            while (!observer.isReady()) {
                ready.acquire();
            }
            observer.onNext(response);
        }
    }

    /// Starts a call on its own virtual thread. Must be called within the gRPC service method.
    <T> void begin(StreamObserver<T> observer, Steps<T> steps) {
        ServerCallStreamObserver<T> call = (ServerCallStreamObserver<T>) observer;
        Share share = places.of(Tenant.current().keyspace()).of(ClientId.current());
        Client<T> client = new Client<>(call, new Semaphore(0), new Place(share));
        Thread thread =
                Thread.ofVirtual()
                        .name("lattice-waiting")
                        .unstarted(
                                // The context identifies the tenant and the caller.
                                Credentials.lasting(Context.current())
                                        .wrap(() -> {
                                            try {
                                                run(client, steps);
                                            } finally {
                                                running.remove(Thread.currentThread());
                                            }
                                        }));
        call.setOnCancelHandler(thread::interrupt);
        call.setOnReadyHandler(client.ready()::release);
        running.add(thread);
        thread.start();
        if (stopping) {
            thread.interrupt();
        }
    }

    private <T> void run(Client<T> client, Steps<T> steps) {
        try {
            try {
                steps.run(calls, client);
            } finally {
                // Release before the call ends, because the client's next call may need the slot.
                client.place().release();
            }
            client.observer().onCompleted();
        } catch (InterruptedException e) {
            LOG.trace("a waiting call ended with its client or the node", e);
            client.observer()
                    .onError(
                            (stopping
                                            ? ErrorMapper.status(ProposalFailure.STOPPED)
                                            : Status.CANCELLED)
                                    .asRuntimeException());
        } catch (StatusRuntimeException e) {
            client.observer().onError(e);
        } catch (RuntimeException e) {
            client.observer().onError(ErrorMapper.status(e).asRuntimeException());
        }
    }

    /// Lets another member continue the calls that wait.
    public void handOver() {
        calls.parked().handOver();
    }

    /// Ends all calls, which would otherwise wait for as long as their clients do.
    public void stop() {
        stopping = true;
        running.forEach(Thread::interrupt);
    }
}
