package io.lattice.it.adoption;

import com.google.common.io.ByteStreams;
import com.google.common.primitives.Bytes;
import com.google.common.util.concurrent.Uninterruptibles;
import io.lattice.it.cluster.Ports;
import io.lattice.it.cluster.TestCluster;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// A TCP proxy whose target can change, like the address behind a name.
final class Forwarder implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(Forwarder.class);

    private final ServerSocket entrance = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
    private final Set<Socket> sockets = ConcurrentHashMap.newKeySet();
    private final Set<Socket> scrapes = ConcurrentHashMap.newKeySet();
    private volatile URI target;
    private volatile URI scrapeTarget;
    private volatile long bytesMax = Long.MAX_VALUE;
    private volatile Duration delay = Duration.ZERO;

    Forwarder(TestCluster server) throws IOException {
        target = URI.create(server.clientUrl(0));
        scrapeTarget = target;
        Thread.ofVirtual().start(this::accept);
    }

    String url() {
        return "http://127.0.0.1:" + entrance.getLocalPort();
    }

    /// Leads new connections to another server. The open ones stay.
    void redirect(TestCluster server) {
        redirect(server.clientUrl(0));
    }

    void redirect(String url) {
        target = URI.create(url);
        scrapeTarget = target;
    }

    /// Leads only the requests for metrics to another server, at once.
    void redirectScrapes(TestCluster server) throws IOException {
        scrapeTarget = URI.create(server.clientUrl(0));
        closeAll(scrapes);
    }

    /// Makes every new connection fall silent after so many bytes from the server, like a very slow link.
    void stallAfter(long bytes) {
        bytesMax = bytes;
    }

    /// Delays all bytes in both directions.
    void delay(Duration eachWay) {
        delay = eachWay;
    }

    /// Ends all connections, and refuses new ones until the next redirection.
    void cut() throws IOException {
        redirect("http://127.0.0.1:" + Ports.free());
        disconnect();
    }

    void disconnect() throws IOException {
        closeAll(sockets);
    }

    private static void closeAll(Set<Socket> open) throws IOException {
        for (Socket socket : List.copyOf(open)) {
            socket.close();
        }
    }

    private void accept() {
        try {
            while (true) {
                Socket client = entrance.accept();
                sockets.add(client);
                Thread.ofVirtual().start(() -> forward(client));
            }
        } catch (IOException e) {
            LOG.debug("the proxy is closed", e);
        }
    }

    private void forward(Socket client) {
        try (client) {
            byte[] method = client.getInputStream().readNBytes(3);
            boolean scrape = new String(method, StandardCharsets.US_ASCII).equals("GET");
            if (scrape) {
                scrapes.add(client);
            }
            URI to = scrape ? scrapeTarget : target;
            try (Socket server = new Socket(to.getHost(), to.getPort())) {
                Thread.ofVirtual().start(() -> copy(server, client, bytesMax));
                server.getOutputStream().write(method);
                copy(client, server, Long.MAX_VALUE);
            }
        } catch (IOException e) {
            LOG.debug("the target refuses a connection", e);
        }
    }

    private void copy(Socket from, Socket to, long bytesMax) {
        try (to) {
            to.setTcpNoDelay(true);
            InputStream in = ByteStreams.limit(from.getInputStream(), bytesMax);
            for (int first = in.read(); first >= 0; first = in.read()) {
                Uninterruptibles.sleepUninterruptibly(delay);
                to.getOutputStream()
                        .write(
                                Bytes.concat(
                                        new byte[] {(byte) first}, in.readNBytes(in.available())));
            }
            ByteStreams.exhaust(from.getInputStream());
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
