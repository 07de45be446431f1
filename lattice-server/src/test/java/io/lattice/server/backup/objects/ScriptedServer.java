package io.lattice.server.backup.objects;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// An HTTP server on loopback that misbehaves as a test tells it to. It serves one request on each
/// connection.
final class ScriptedServer implements AutoCloseable {
    private static final Pattern LENGTH = Pattern.compile("(?i)content-length: (\\d+)");

    interface Script {
        void answer(String request, Socket client) throws IOException;
    }

    /// The requests so far, each with its headers and its body.
    final List<String> requests = new CopyOnWriteArrayList<>();

    /// The failures of connections so far.
    final List<IOException> failures = new CopyOnWriteArrayList<>();

    /// If false, the script responds as soon as the headers have arrived.
    volatile boolean readsBodies = true;

    private final ServerSocket socket = new ServerSocket(0, 10, InetAddress.getLoopbackAddress());

    ScriptedServer(Script script) throws IOException {
        Thread.ofPlatform().daemon().start(() -> serve(script));
    }

    private void serve(Script script) {
        while (!socket.isClosed()) {
            try (Socket client = socket.accept()) {
                String request = read(client);
                requests.add(request);
                script.answer(request, client);
            } catch (IOException e) {
                failures.add(e);
            }
        }
    }

    private String read(Socket client) throws IOException {
        BufferedReader in =
                new BufferedReader(
                        new InputStreamReader(
                                client.getInputStream(), StandardCharsets.ISO_8859_1));
        StringBuilder request = new StringBuilder();
        for (String line = in.readLine(); line != null && !line.isEmpty(); line = in.readLine()) {
            request.append(line).append('\n');
        }
        if (!readsBodies) {
            return request.toString();
        }
        if (request.indexOf("100-continue") >= 0) {
            send(client, "HTTP/1.1 100 Continue\r\n\r\n");
        }
        Matcher length = LENGTH.matcher(request);
        for (int left = length.find() ? Integer.parseInt(length.group(1)) : 0; left > 0; left--) {
            request.append((char) in.read());
        }
        return request.toString();
    }

    static void send(Socket client, String text) throws IOException {
        client.getOutputStream().write(text.getBytes(StandardCharsets.UTF_8));
    }

    /// Sends a whole response. The status may be followed by header lines.
    static void respond(Socket client, String status, String body) throws IOException {
        send(
                client,
                "HTTP/1.1 %s\r\nConnection: close\r\nContent-Length: %d\r\n\r\n%s"
                        .formatted(status, body.length(), body));
    }

    URI endpoint() {
        return URI.create("http://127.0.0.1:" + socket.getLocalPort());
    }

    @Override
    public void close() throws IOException {
        socket.close();
    }
}
