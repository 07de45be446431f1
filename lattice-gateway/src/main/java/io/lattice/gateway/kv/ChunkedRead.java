package io.lattice.gateway.kv;

import io.grpc.Status;
import io.grpc.stub.ServerCallStreamObserver;
import io.lattice.gateway.admission.CallTrace;
import io.lattice.gateway.admission.ClientId;
import io.lattice.gateway.rpc.ErrorMapper;
import io.lattice.gateway.rpc.Headers;
import io.lattice.gateway.rpc.Reply;
import io.lattice.gateway.rpc.ResponseMemory;
import io.lattice.gateway.wire.LongMessage;
import io.lattice.gateway.wire.StreamControl;
import io.lattice.proto.inspect.StageTime.Stage;
import io.lattice.raft.GroupHandle;
import io.lattice.statemachine.apply.StateStore;
import io.lattice.statemachine.apply.StoreUnavailableException;
import io.lattice.statemachine.mvcc.ReadView;
import io.lattice.statemachine.query.QueryExecutor;
import io.lattice.statemachine.query.ReadStoppedException;
import io.lattice.statemachine.txn.Caller;
import java.io.IOException;
import java.util.Objects;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.ObjLongConsumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// A read that produces its response incrementally, as the client reads it. The read reserves
/// memory in the node's budget for unread responses ([ResponseMemory]) and waits if none is free.
/// It then opens a view (a consistent snapshot) of the store, and sends one part whenever the
/// transport is writable. It works in steps and holds no thread between them.
///
/// Steps run one at a time on the client's lane, which is its queue in the thread pool for long
/// reads. The read is woken when the transport becomes writable, the client goes away, or the
/// memory is granted.
abstract class ChunkedRead implements ResponseMemory.Holder {
    private static final Logger LOG = LoggerFactory.getLogger(ChunkedRead.class);

    /// The target size of a part. A larger record is sent in a part of its own.
    static final int PART_BYTES = 128 << 10;

    /// The number of parts after which a step yields to other reads.
    private static final int PARTS_A_STEP = 8;

    private final ServerCallStreamObserver<?> call;
    private final ReadContext context;
    private final StreamControl stream;
    private final long claimedBytes;
    private final AtomicInteger wakes = new AtomicInteger();

    /// The reason for ending the read before its response is complete, or null.
    private volatile @Nullable Status cutOff;

    /// Whether the client has read everything or will read nothing more.
    private volatile boolean gone;

    // The state of the running step.
    private ResponseMemory.@Nullable Claim claim;
    private @Nullable ReadView view;
    private volatile @Nullable StateStore store;
    private boolean opened;
    private boolean awaitsClient;
    private boolean over;
    private boolean completed;
    private long workedNanos;
    private @Nullable ObjLongConsumer<Boolean> onEnd;

    /// The dependencies and limits that a read needs.
    ///
    /// @param lane runs the steps of the reads
    /// @param recordBytesMax the size of the largest possible record
    /// @param caller the client, which may read only what its roles allow
    record ReadContext(
            GroupHandle group,
            Headers headers,
            int keyspace,
            Executor lane,
            ActiveReads reads,
            int recordBytesMax,
            Caller caller,
            ClientId client,
            CallTrace trace) {
        ResponseMemory.Account memory() {
            return reads.memory().of(keyspace, client);
        }

        QueryExecutor query(ReadView view) {
            return new QueryExecutor(view, headers, caller);
        }
    }

    /// Creates a read, which does nothing until it is woken.
    ///
    /// @param sortBytes the heap needed for sorting, in addition to the part in flight
    ChunkedRead(
            ServerCallStreamObserver<?> call,
            ReadContext context,
            StreamControl stream,
            long sortBytes) {
        this.call = call;
        this.context = context;
        this.stream = stream;
        this.claimedBytes =
                LongMessage.UNSENT_BYTES_MAX + 2 * PART_BYTES + context.recordBytesMax + sortBytes;
    }

    /// Starts reading.
    ///
    /// @param query remains valid until the read ends
    abstract void open(QueryExecutor query);

    /// Sends the next part. Returns false if no part is left.
    abstract boolean sendNext() throws IOException;

    /// Opens the view immediately, so that the read sees the current state however long it waits
    /// for memory. Must be called before the read is woken.
    final void keepView() {
        StateStore current = context.group.store();
        view = current.view();
        store = current;
        context.reads.add(this);
    }

    /// Sets a callback that receives whether the read completed, and the nanoseconds that its steps
    /// took. Must be called before the read is woken.
    final void onEnd(ObjLongConsumer<Boolean> callback) {
        onEnd = callback;
    }

    /// Schedules the next step. May be called from any thread.
    final void wake() {
        if (wakes.getAndIncrement() == 0) {
            submit();
        }
    }

    /// Notifies the read that the call has ended, for any reason. May be called from any thread.
    final void close() {
        gone = true;
        wake();
    }

    @Override
    public void granted() {
        wake();
    }

    @Override
    public void overdue() {
        cutOff =
                Status.RESOURCE_EXHAUSTED.withDescription(
                        "lattice: the call was ended because the client did not read the response in time. Read responses faster, or request fewer keys at a time.");
        wake();
    }

    /// Ends the read if the store is about to be replaced, because the replacement waits for all
    /// views to close.
    final void poll() {
        if (isStoreGone()) {
            cutOff = ErrorMapper.status(new StoreUnavailableException("it is being replaced"));
            wake();
        }
    }

    /// Returns whether the next step will end the read.
    final boolean isStopped() {
        return gone || cutOff != null;
    }

    private boolean isStoreGone() {
        StateStore read = store;
        return read != null && !context.group.isCurrent(read);
    }

    private void submit() {
        context.trace.enter(Stage.QUEUE);
        try {
            context.lane.execute(this::run);
        } catch (RejectedExecutionException e) {
            // This step only ends the read, so it is quick.
            cutOff = ErrorMapper.status(e);
            run();
        }
    }

    private void run() {
        int seen = wakes.get();
        long began = System.nanoTime();
        context.trace.enter(Stage.EXECUTING, began);
        try {
            step();
        } catch (ReadStoppedException e) {
            // The thread that stopped the read has also woken it.
            LOG.trace("a read was stopped", e);
        } catch (IOException | RuntimeException e) {
            fail(ErrorMapper.status(e));
        } finally {
            long ended = System.nanoTime();
            workedNanos += ended - began;
            // Unless the read waits for its client, it waits for memory or for its next turn.
            context.trace.enter(over || awaitsClient ? Stage.SENDING : Stage.QUEUE, ended);
            if (over && onEnd != null) {
                onEnd.accept(completed, workedNanos);
                onEnd = null;
            }
            if (wakes.addAndGet(-seen) != 0) {
                submit();
            }
        }
    }

    private void step() throws IOException {
        Status reason = cutOff;
        if (gone) {
            boolean unanswered = !over;
            end();
            if (unanswered) {
                call.onError(Reply.ABANDONED);
            }
            // Release only here, because the last part is in flight until the call closes.
            if (claim != null) {
                claim.release();
            }
        } else if (reason != null) {
            fail(reason);
        } else if (!over) {
            ResponseMemory.Claim mine = claim;
            if (mine == null) {
                mine = context.memory().claim(claimedBytes, this);
                claim = mine;
            }
            if (mine.isHeld()) {
                if (!opened) {
                    open();
                }
                send(mine);
            }
        }
    }

    private void open() {
        if (view == null) {
            keepView();
        }
        opened = true;
        open(context.query(Objects.requireNonNull(view)));
    }

    private void send(ResponseMemory.Claim mine) throws IOException {
        int parts = 0;
        while (call.isReady() && parts < PARTS_A_STEP) {
            if (!sendNext()) {
                completed = true;
                end();
                call.onCompleted();
                mine.awaitClient();
                return;
            }
            parts++;
        }
        stream.flush();
        if (parts == PARTS_A_STEP) {
            mine.work();
            awaitsClient = false;
            wake();
        } else if (parts > 0 || !awaitsClient) {
            mine.awaitClient();
            awaitsClient = true;
        }
    }

    /// Fails the call. A client that is not reading would see the error only after the data already
    /// sent, so its stream is reset and that data is dropped.
    private void fail(Status status) {
        boolean stuck = over || (opened && !call.isReady());
        if (!over) {
            end();
            call.onError(status.asRuntimeException());
        }
        if (stuck) {
            stream.reset(false);
        }
    }

    private void end() {
        over = true;
        context.reads.remove(this);
        store = null;
        ReadView held = view;
        view = null;
        if (held != null) {
            held.close();
        }
    }
}
