package io.lattice.raft.peer;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.Arrays;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/// Stands before a node's Raft port as a long way would: what is sent arrives later, in both directions, and in order.
public final class DelayedLink implements AutoCloseable {
    /// More than any heartbeat.
    private static final int BULK_BYTES = 4_096;

    private final ServerSocket entrance;
    private final long delayNanos;
    private final Set<Socket> open = ConcurrentHashMap.newKeySet();
    private final Set<Socket> abandoned = ConcurrentHashMap.newKeySet();
    private volatile int exit;
    private volatile long heldUpUntil = System.nanoTime();
    private volatile boolean oneWay;
    private final AtomicLong carried = new AtomicLong();
    private volatile long bulkUpTo = Long.MAX_VALUE;
    private volatile CountDownLatch resumed = new CountDownLatch(0);
    private volatile long nanosPerByte;

    /// @param delay of each way
    public DelayedLink(Duration delay) throws IOException {
        this.entrance = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
        this.delayNanos = delay.toNanos();
        Thread.startVirtualThread(this::accept);
    }

    /// Where connections to the node come in.
    public int port() {
        return entrance.getLocalPort();
    }

    /// Leads to this local port from now on.
    public void leadTo(int port) {
        exit = port;
    }

    /// Nothing arrives for so long, and then all of it.
    public void holdUp(Duration time) {
        heldUpUntil = System.nanoTime() + time.toNanos();
    }

    /// The bytes that have reached the node.
    public long carried() {
        return carried.get();
    }

    /// Lets so many more bytes reach the node, and then stalls each connection that carries bulk data
    /// until [#resume]. Heartbeats still pass.
    public void stallAfter(long bytes) {
        resumed = new CountDownLatch(1);
        bulkUpTo = carried.get() + bytes;
    }

    /// Limits the rate of each connection.
    public void limitTo(long bytesPerSecond) {
        nanosPerByte = TimeUnit.SECONDS.toNanos(1) / bytesPerSecond;
    }

    public boolean isStalled() {
        return carried.get() >= bulkUpTo;
    }

    public void resume() {
        bulkUpTo = Long.MAX_VALUE;
        resumed.countDown();
    }

    /// Has the connections of now carry nothing any more, not even their end, as if the host behind them had no power. New ones work.
    public void abandon() {
        abandoned.addAll(open);
        open.clear();
    }

    /// What the node behind it sends doesn't arrive any more, up to [#breakOff].
    public void loseAnswers() {
        oneWay = true;
    }

    /// Closes the connections of now. New ones work.
    public void breakOff() throws IOException {
        for (Socket socket : open) {
            socket.close();
        }
        oneWay = false;
    }

    /// Whether connections have been abandoned.
    public boolean isAbandoned() {
        return !abandoned.isEmpty();
    }

    private void accept() {
        while (!entrance.isClosed()) {
            try {
                connect(entrance.accept());
            } catch (IOException closed) {
                // This link, or the node's port: then the caller is told.
                continue;
            }
        }
    }

    private void connect(Socket near) throws IOException {
        boolean connected = false;
        try {
            Socket far = new Socket(InetAddress.getLoopbackAddress(), exit);
            connected = true;
            carry(near, far, false);
            carry(far, near, true);
        } finally {
            if (!connected) {
                near.close();
            }
        }
    }

    private record Part(byte[] bytes, long dueNanos) {}

    private void carry(Socket from, Socket to, boolean answers) throws IOException {
        open.add(to);
        to.setTcpNoDelay(true);
        BlockingQueue<Part> underWay = new LinkedBlockingQueue<>();
        Thread.startVirtualThread(() -> read(from, underWay));
        Thread.startVirtualThread(() -> write(underWay, to, answers));
    }

    private void read(Socket from, BlockingQueue<Part> underWay) {
        byte[] buffer = new byte[1 << 16];
        int length;
        do {
            try {
                length = from.getInputStream().read(buffer);
            } catch (IOException broken) {
                length = -1;
            }
            byte[] bytes = Arrays.copyOf(buffer, Math.max(0, length));
            underWay.add(new Part(bytes, System.nanoTime() + delayNanos));
        } while (length >= 0);
    }

    /// Up to an empty part, which is the end. If the connection breaks, its reader closes the other one.
    private void write(BlockingQueue<Part> underWay, Socket to, boolean answers) {
        try (to) {
            Part part = underWay.take();
            while (part.bytes.length > 0 || abandoned.contains(to)) {
                for (long left = nanosTo(part); left > 0; left = nanosTo(part)) {
                    TimeUnit.NANOSECONDS.sleep(left);
                }
                while (!answers && part.bytes.length > BULK_BYTES && isStalled()) {
                    resumed.await();
                }
                TimeUnit.NANOSECONDS.sleep(part.bytes.length * nanosPerByte);
                if (!abandoned.contains(to) && !(answers && oneWay)) {
                    to.getOutputStream().write(part.bytes);
                    carried.addAndGet(answers ? 0 : part.bytes.length);
                }
                part = underWay.take();
            }
        } catch (IOException broken) {
            open.remove(to);
        } catch (InterruptedException e) {
            throw new IllegalStateException(e);
        }
    }

    private long nanosTo(Part part) {
        long now = System.nanoTime();
        return Math.max(part.dueNanos - now, heldUpUntil - now);
    }

    @Override
    public void close() throws IOException {
        entrance.close();
        resume();
        open.addAll(abandoned);
        for (Socket socket : open) {
            socket.close();
        }
    }
}
