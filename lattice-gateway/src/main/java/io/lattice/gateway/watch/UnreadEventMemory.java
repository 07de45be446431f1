package io.lattice.gateway.watch;

import io.lattice.gateway.rpc.ResponseMemory;
import io.lattice.statemachine.watch.EventBatch;
import io.lattice.statemachine.watch.WatchEvent;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Counts the events that one watch stream has loaded or sent, and that its client has not read
/// yet, against the tenant's [ResponseMemory]. Large events wait for memory before they are loaded,
/// because a tenant may have any number of streams that each load different events. Messages of up
/// to 64 KiB are normally sent at once and counted afterwards. They also wait if the tenant is far
/// over its share of the memory. Used only on the stream's event loop.
final class UnreadEventMemory {
    private static final int LARGE_BYTES = 64 << 10;

    /// The multiple of its share from which a tenant's small messages wait for memory too.
    private static final double CROWDED_FACTOR = 1.5;

    private final ResponseMemory.Account memory;
    private final ResponseMemory.Holder holder;

    /// The claim for the events that are loaded or sent next.
    private ResponseMemory.@Nullable Claim next;

    private ResponseMemory.@Nullable Claim untaken;

    /// Creates the accounting for one stream.
    ///
    /// @param resume continues the stream when memory for the next events is granted
    /// @param drop ends the stream when its client reads nothing and the memory is needed
    UnreadEventMemory(
            ResponseMemory.Account memory, StreamThread thread, Runnable resume, Runnable drop) {
        this.memory = memory;
        this.holder =
                new ResponseMemory.Holder() {
                    @Override
                    public void granted() {
                        thread.later(resume);
                    }

                    @Override
                    public void overdue() {
                        thread.later(drop);
                    }
                };
    }

    /// Returns whether so many bytes may be loaded or sent. If not, the stream is resumed later.
    boolean hasRoomFor(long bytes) {
        if (bytes == 0 || (bytes <= LARGE_BYTES && !memory.exceeds(CROWDED_FACTOR))) {
            return true;
        }
        if (next == null) {
            next = memory.claimForStream(bytes, holder);
        }
        return next.isHeld();
    }

    /// Corrects the claim for events that were loaded before their size was known.
    void loaded(List<EventBatch> batches, long claimedBytes) {
        long bytes = 0;
        // Watchers share events, so the sum may be far too large.
        for (int i = 0; i < batches.size() && bytes < claimedBytes; i++) {
            for (WatchEvent event : batches.get(i).events()) {
                bytes += event.heldBytes();
            }
        }
        if (next != null) {
            next.resize(Math.min(bytes, claimedBytes));
        }
    }

    /// Notes that a message was sent.
    ///
    /// @param more whether loaded events are left, which keep the claim
    void sent(boolean more) {
        if (next != null && next.isHeld()) {
            next.awaitClient();
            if (!more) {
                releaseUntaken();
                untaken = next;
                next = null;
            }
        }
    }

    /// Updates the claims after the stream has sent everything, or as much as it can.
    ///
    /// @param writable whether the call is writable
    /// @param loaded whether events are loaded or are being loaded
    /// @param bytesMax an upper bound on the bytes that were sent but not yet read
    void update(boolean writable, boolean loaded, int bytesMax) {
        if (next != null && !loaded && next.isHeld()) {
            releaseNext();
        }
        if (writable) {
            releaseUntaken();
        } else if (untaken == null) {
            untaken = memory.note(bytesMax, holder);
        }
    }

    /// Returns whether memory is held for data that the client has not read.
    boolean isHeld() {
        return untaken != null;
    }

    /// Releases everything when the stream is over.
    void release() {
        releaseNext();
        releaseUntaken();
    }

    private void releaseNext() {
        if (next != null) {
            next.release();
            next = null;
        }
    }

    private void releaseUntaken() {
        if (untaken != null) {
            untaken.release();
            untaken = null;
        }
    }
}
