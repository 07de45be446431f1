package io.lattice.raft.fairness;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/// A queue in which tenants take turns, and within each tenant its clients do. One client's items
/// leave in arrival order, with one exception: for each item that it has given up ([#drop]), its newest item
/// goes first. In strict order, a client whose backlog outlasts its deadline would get no item done in time.
///
/// Both levels use deficit round robin. Each turn grants a quantum of credit, and an item's cost is
/// deducted when it leaves. With a quantum of 10, a client whose items cost 30 therefore gets one
/// of them out for every 30 items of a client whose items cost 1.
///
/// An item is *active* from [#take] until [#finish]. The owner can hold back a tenant or a client
/// that has too much active work. The owner also bounds the queue, see [#hasReserve]. Nothing is kept
/// for a client that has neither waiting nor active items.
///
/// Not thread-safe.
///
/// @param <T> the type of the items
public final class FairQueue<T> {
    private final long quantum;
    private final ToLongFunction<T> costs;
    private final Lane<T> all = new Lane<>(null, 0);

    /// The items of one client, or the clients of one tenant.
    public static final class Lane<T> {
        private final @Nullable Lane<T> parent;
        private final int id;
        private final Map<Integer, Lane<T>> parts = new HashMap<>();

        /// The parts that have waiting items, starting with the one whose turn it is.
        private final ArrayDeque<Lane<T>> turns = new ArrayDeque<>(1);

        private final ArrayDeque<T> items = new ArrayDeque<>(1);
        private int size;
        private long waitingCost;
        private long activeCost;
        private long credit;

        /// How many of the newest items go before the oldest.
        private int overtaking;

        private Lane(@Nullable Lane<T> parent, int id) {
            this.parent = parent;
            this.id = id;
        }

        /// Returns the number of the tenant or the client.
        public int id() {
            return id;
        }

        public boolean isTenant() {
            return parent != null && parent.parent == null;
        }

        /// Returns the number of waiting items.
        public int size() {
            return size;
        }

        public long waitingCost() {
            return waitingCost;
        }

        public long activeCost() {
            return activeCost;
        }

        /// Returns the waiting item of a client that leaves next.
        public T peek() {
            return overtaking > 0 ? items.getLast() : items.getFirst();
        }

        private Lane<T> part(int number) {
            return parts.computeIfAbsent(number, _ -> new Lane<>(this, number));
        }
    }

    /// Creates an empty queue.
    ///
    /// @param costs returns the cost of an item, which is positive and does not change
    public FairQueue(long quantum, ToLongFunction<T> costs) {
        this.quantum = quantum;
        this.costs = costs;
    }

    /// Returns the number of waiting items.
    public int size() {
        return all.size;
    }

    /// Returns whether a queue that is full should still accept an item, because others have filled it.
    /// A tenant that uses little always has a reserve. A client that uses little has one until the queue
    /// holds twice its capacity, because anybody may bring any number of clients.
    ///
    /// @param little tests whether a tenant or a client that has waiting items uses little
    public boolean hasReserve(
            int tenant, int client, Predicate<Lane<T>> little, boolean twiceFull) {
        Lane<T> ofTenant = all.parts.get(tenant);
        if (ofTenant == null || little.test(ofTenant)) {
            return true;
        }
        Lane<T> ofClient = ofTenant.parts.get(client);
        return !twiceFull && (ofClient == null || little.test(ofClient));
    }

    /// Appends an item to its client's lane, and returns that lane.
    public Lane<T> add(int tenant, int client, T item) {
        Lane<T> lane = all.part(tenant).part(client);
        lane.items.addLast(item);
        added(lane, costs.applyAsLong(item));
        return lane;
    }

    /// Puts an item before all others of its client.
    public void addFirst(int tenant, int client, T item) {
        Lane<T> lane = all.part(tenant).part(client);
        lane.items.addFirst(item);
        added(lane, costs.applyAsLong(item));
    }

    private void added(Lane<T> client, long cost) {
        for (Lane<T> lane = client; lane != null; lane = lane.parent) {
            lane.waitingCost += cost;
            if (lane.size++ == 0 && lane.parent != null) {
                lane.credit = quantum;
                lane.parent.turns.addLast(lane);
            }
        }
    }

    /// Returns the client whose turn it is, or null if none that may go has a waiting item.
    ///
    /// @param mayGo tests a tenant, and then its clients. One that fails the test loses its turn
    public @Nullable Lane<T> next(Predicate<Lane<T>> mayGo) {
        return next(all, mayGo);
    }

    private @Nullable Lane<T> next(Lane<T> parent, Predicate<Lane<T>> mayGo) {
        ArrayDeque<Lane<T>> turns = parent.turns;
        int heldBack = 0;
        while (heldBack < turns.size()) {
            Lane<T> lane = turns.getFirst();
            Lane<T> client = !mayGo.test(lane) ? null : lane.isTenant() ? next(lane, mayGo) : lane;
            if (turns.size() == 1) {
                lane.credit = quantum;
            }
            if (client == null) {
                heldBack++;
            } else if (lane.credit > 0) {
                return client;
            } else {
                lane.credit += quantum;
                heldBack = 0;
            }
            turns.addLast(turns.removeFirst());
        }
        return null;
    }

    /// Removes a client's next waiting item, and makes it active.
    public T take(Lane<T> client) {
        if (client.overtaking == 0) {
            return activate(client, client.items.removeFirst());
        }
        client.overtaking--;
        return activate(client, client.items.removeLast());
    }

    private T activate(Lane<T> client, T item) {
        long cost = costs.applyAsLong(item);
        for (Lane<T> lane = client; lane != null; lane = lane.parent) {
            lane.waitingCost -= cost;
            lane.activeCost += cost;
            lane.credit -= cost;
            if (--lane.size == 0 && lane.parent != null) {
                lane.parent.turns.remove(lane);
            }
        }
        return item;
    }

    /// Records that active items of a client with this total cost are done.
    public void finish(Lane<T> client, long cost) {
        for (Lane<T> lane = client; lane != null; lane = lane.parent) {
            lane.activeCost -= cost;
            if (lane.size == 0 && lane.activeCost == 0 && lane.parent != null) {
                lane.parent.parts.remove(lane.id);
            }
        }
    }

    /// Removes the item whose turn it is, without making it active. Returns null if there is none.
    public @Nullable T poll() {
        Lane<T> client = next(_ -> true);
        if (client == null) {
            return null;
        }
        T item = take(client);
        finish(client, costs.applyAsLong(item));
        return item;
    }

    /// Removes a client's next waiting item, because it was given up.
    public T drop(Lane<T> client) {
        return dropped(
                client,
                client.overtaking > 0 ? client.items.removeLast() : client.items.removeFirst());
    }

    private T dropped(Lane<T> client, T item) {
        long credit = client.credit;
        finish(client, costs.applyAsLong(activate(client, item)));
        client.credit = credit;
        client.overtaking = Math.min(client.overtaking + 1, client.size);
        return item;
    }

    /// Drops and returns each client's oldest items, up to the first that fails a test.
    public List<T> dropWhile(Predicate<T> test) {
        List<Lane<T>> found = new ArrayList<>();
        for (Lane<T> tenant : all.turns) {
            for (Lane<T> client : tenant.turns) {
                if (test.test(client.items.getFirst())) {
                    found.add(client);
                }
            }
        }
        List<T> removed = new ArrayList<>();
        for (Lane<T> client : found) {
            while (client.size > 0 && test.test(client.items.getFirst())) {
                removed.add(dropped(client, client.items.removeFirst()));
            }
        }
        return removed;
    }
}
