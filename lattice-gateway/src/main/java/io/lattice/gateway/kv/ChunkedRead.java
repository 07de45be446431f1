package io.lattice.gateway.kv;

import io.grpc.Status;
import io.grpc.stub.ServerCallStreamObserver;
import io.lattice.gateway.rpc.ErrorMapper;
import io.lattice.gateway.rpc.Headers;
import io.lattice.gateway.rpc.ResponseMemory;
import io.lattice.gateway.wire.StreamControl;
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
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// A read whose answer is made while its client takes it. It claims memory, opens a view of the store, and then sends a part
/// whenever the transport has room. Between two steps it holds no thread.
///
/// Steps run on the tenant's lane of the scan threads, one at a time. Whoever has news for it wakes it: the transport that has
/// room, the client that goes, the memory that is there.
abstract class ChunkedRead implements ResponseMemory.Holder {
    private static final Logger LOG = LoggerFactory.getLogger(ChunkedRead.class);

    /// What parts aim at. A record that is larger comes alone.
    static final int PART_BYTES = 128 << 10;

    /// After so much others have their turn.
    private static final int PARTS_A_STEP = 8;

    private final ServerCallStreamObserver<?> call;
    private final ReadContext context;
    private final StreamControl stream;
    private final long claimedBytes;
    private final AtomicInteger wakes = new AtomicInteger();

    /// Why it ends before its answer does.
    private volatile @Nullable Status cutOff;

    /// The client has taken everything, or will take nothing more.
    private volatile boolean gone;

    // Of the step that runs.
    private ResponseMemory.@Nullable Claim claim;
    private @Nullable ReadView view;
    private volatile @Nullable StateStore store;
    private boolean opened;
    private boolean awaitsClient;
    private boolean over;

    /// What reads of a tenant are made with.
    ///
    /// @param lane runs the steps
    /// @param recordBytesMax of the largest record
    /// @param caller who may read only what its roles allow
    record ReadContext(
            GroupHandle group,
            Headers headers,
            int keyspace,
            Executor lane,
            ActiveReads reads,
            int recordBytesMax,
            Caller caller) {
        /// The same for a call.
        ReadContext of(Caller who) {
            return new ReadContext(group, headers, keyspace, lane, reads, recordBytesMax, who);
        }

        QueryExecutor query(ReadView view) {
            return new QueryExecutor(view, headers, caller);
        }
    }

    /// @param sortBytes heap that is needed beside a part on its way
    ChunkedRead(
            ServerCallStreamObserver<?> call,
            ReadContext context,
            StreamControl stream,
            long sortBytes) {
        this.call = call;
        this.context = context;
        this.stream = stream;
        this.claimedBytes = 2 * PART_BYTES + context.recordBytesMax + sortBytes;
    }

    /// Begins to read.
    ///
    /// @param query good until the read is over
    abstract void open(QueryExecutor query);

    /// Sends the next part; false if there is none.
    abstract boolean sendNext() throws IOException;

    /// Has it read what is stored now, however long it waits for memory. Before it is woken.
    final void keepView() {
        StateStore current = context.group.store();
        view = current.view();
        store = current;
        context.reads.add(this);
    }

    /// Goes on, soon. Any thread.
    final void wake() {
        if (wakes.getAndIncrement() == 0) {
            submit();
        }
    }

    /// The call is over for the client, however it ended. Any thread.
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
        cutOff = Status.RESOURCE_EXHAUSTED.withDescription("lattice: the client takes no answer");
        wake();
    }

    /// Ends the read if the store is to be replaced, which waits for all views.
    final void poll() {
        if (isStoreGone()) {
            cutOff = ErrorMapper.status(new StoreUnavailableException("it is being replaced"));
            wake();
        }
    }

    /// Whether the next step ends the read.
    final boolean isStopped() {
        return gone || cutOff != null;
    }

    private boolean isStoreGone() {
        StateStore read = store;
        return read != null && !context.group.isCurrent(read);
    }

    private void submit() {
        try {
            context.lane.execute(this::run);
        } catch (RejectedExecutionException e) {
            // Only ends, which is quick.
            cutOff = ErrorMapper.status(e);
            run();
        }
    }

    private void run() {
        int seen = wakes.get();
        try {
            step();
        } catch (ReadStoppedException e) {
            // Whoever stopped it has woken it, too.
            LOG.trace("a read was stopped", e);
        } catch (IOException | RuntimeException e) {
            fail(ErrorMapper.status(e));
        } finally {
            if (wakes.addAndGet(-seen) != 0) {
                submit();
            }
        }
    }

    private void step() throws IOException {
        Status reason = cutOff;
        if (gone) {
            end();
            // Not earlier: what was sent last is still on its way until then.
            if (claim != null) {
                claim.release();
            }
        } else if (reason != null) {
            fail(reason);
        } else if (!over) {
            ResponseMemory.Claim mine = claim;
            if (mine == null) {
                mine = context.reads.memory().of(context.keyspace).claim(claimedBytes, this);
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

    /// Tells the client. One that takes nothing would hear of it behind what was sent before, which is dropped.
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
