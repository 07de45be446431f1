package io.lattice.gateway.lock;

import io.grpc.Context;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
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

/// Calls that may wait for long, for a lock for example: each has a virtual thread, which is interrupted when its client goes or
/// the node stops. A call that waits needs one of its tenant's places. Thread-safe.
public final class WaitingCalls {
    private static final Logger LOG = LoggerFactory.getLogger(WaitingCalls.class);

    private final BlockingTenantClient calls;
    private final Pool places;
    private final Set<Thread> running = ConcurrentHashMap.newKeySet();
    private volatile boolean stopping;

    /// Serves calls by way of this node's services for single keys and leases.
    public WaitingCalls(
            GroupHandle group, Headers headers, KvService keys, LeaseService leases, Pool places) {
        this.places = places;
        this.calls = new BlockingTenantClient(group, headers, keys, leases);
    }

    /// A call's steps.
    ///
    /// @param <T> response message
    interface Steps<T> {
        /// Makes them, one after the other.
        ///
        /// @param client takes responses
        void run(BlockingTenantClient calls, Client<T> client) throws InterruptedException;
    }

    /// A call's place among those that wait. Belongs to the call's thread.
    static final class Place {
        /// The heap that one place stands for.
        private static final int PLACE_BYTES = 16 << 10;

        private final Share places;
        private long taken;

        private Place(Share places) {
            this.places = places;
        }

        /// Takes the place if the call does not have it yet, and returns whether it has it now.
        boolean tryTake() {
            if (taken == 0 && places.tryTake(1)) {
                taken = 1;
            }
            return taken > 0;
        }

        /// @throws StatusRuntimeException if the tenant has no place left
        void take() {
            take(0);
        }

        /// Takes further places for a large key or value that the call keeps while it waits.
        ///
        /// @throws StatusRuntimeException if the tenant has too few places left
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

    /// Who called.
    ///
    /// @param <T> response message
    record Client<T>(ServerCallStreamObserver<T> observer, Semaphore ready, Place place) {
        /// Sends a response, when there is room for it.
        void send(T response) throws InterruptedException {
            while (!observer.isReady()) {
                ready.acquire();
            }
            observer.onNext(response);
        }
    }

    /// Begins a call; within the service's method.
    <T> void begin(StreamObserver<T> observer, Steps<T> steps) {
        ServerCallStreamObserver<T> call = (ServerCallStreamObserver<T>) observer;
        Client<T> client =
                new Client<>(
                        call, new Semaphore(0), new Place(places.of(Tenant.current().keyspace())));
        Thread thread =
                Thread.ofVirtual()
                        .name("lattice-waiting")
                        .unstarted(
                                // The context says whose call it is.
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
                // Before the call ends: the client's next call may need the place.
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

    /// Does what a call leaves behind when it fails. Not interrupted by what interrupted the call; what fails here fails
    /// silently for the client, as in etcd: the lease ends what is left.
    static void cleanUp(Cleaning cleaning) {
        boolean interrupted = Thread.interrupted();
        try {
            cleaning.run();
        } catch (InterruptedException e) {
            interrupted = true;
            LOG.debug("cleaning up after a call was cut short", e);
        } catch (StatusRuntimeException e) {
            LOG.debug("cleaning up after a call failed", e);
        } finally {
            if (interrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }

    /// A part of a call that runs when it fails.
    interface Cleaning {
        void run() throws InterruptedException;
    }

    /// Ends all calls, which would otherwise wait for as long as their clients do.
    public void stop() {
        stopping = true;
        running.forEach(Thread::interrupt);
    }
}
