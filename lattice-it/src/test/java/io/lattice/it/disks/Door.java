package io.lattice.it.disks;

import com.google.common.util.concurrent.Uninterruptibles;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// The way into a node's Raft port, which can be shut and can delay what the node receives.
/// Thread-safe.
final class Door implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(Door.class);
    private static final InetAddress LOOPBACK = InetAddress.getLoopbackAddress();

    private final ServerSocket entrance;
    private final int target;
    private final Set<Socket> sockets = ConcurrentHashMap.newKeySet();
    private volatile boolean shut;
    private volatile long delayNanos;

    Door(int port, int target) throws IOException {
        this.entrance = new ServerSocket(port, 50, LOOPBACK);
        this.target = target;
        Thread.ofVirtual().start(this::accept);
    }

    void delay(Duration delay) {
        delayNanos = delay.toNanos();
    }

    /// Discards all bytes from now on, without a sign to either side.
    void shut() {
        shut = true;
    }

    /// Ends the connections that may have lost bytes, and serves new ones.
    void open() throws IOException {
        if (shut) {
            disconnect();
            shut = false;
        }
    }

    private void disconnect() throws IOException {
        for (Socket socket : sockets) {
            socket.close();
        }
    }

    private void accept() {
        try {
            while (true) {
                Socket caller = entrance.accept();
                sockets.add(caller);
                Thread.ofVirtual().start(() -> forward(caller));
            }
        } catch (IOException e) {
            LOG.debug("the door is gone", e);
        }
    }

    private void forward(Socket caller) {
        try (caller;
                Socket node = new Socket(LOOPBACK, target)) {
            Thread.ofVirtual().start(() -> copy(node, caller, false));
            copy(caller, node, true);
        } catch (IOException e) {
            LOG.debug("the node refuses a connection", e);
        } finally {
            sockets.remove(caller);
        }
    }

    private void copy(Socket from, Socket to, boolean inward) {
        try (to) {
            to.setTcpNoDelay(true);
            InputStream in = from.getInputStream();
            byte[] bytes = new byte[256 << 10];
            boolean broken = false;
            for (int count = in.read(bytes); count >= 0; count = in.read(bytes)) {
                if (inward && delayNanos > 0) {
                    Uninterruptibles.sleepUninterruptibly(Duration.ofNanos(delayNanos));
                }
                broken |= shut;
                if (!broken) {
                    to.getOutputStream().write(bytes, 0, count);
                } else if (!shut) {
                    return;
                }
            }
        } catch (IOException e) {
            LOG.debug("a connection has ended", e);
        }
    }

    @Override
    public void close() throws IOException {
        entrance.close();
        disconnect();
    }
}
