package io.lattice.raft.connections;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.netty.channel.Channel;
import io.netty.channel.embedded.EmbeddedChannel;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class ConnectionCountTest {
    private final ConnectionCount count = new ConnectionCount("port", 9, "the test");

    private Channel handshaking() {
        Channel channel = new EmbeddedChannel();
        assertThat(count.enter(channel)).isTrue();
        count.handshakeBegan(channel);
        return channel;
    }

    /// Opens connections from one host until one is refused.
    private static List<Channel> fill(ConnectionCount port, Predicate<Channel> handshake) {
        List<Channel> open = new ArrayList<>();
        Channel next = new EmbeddedChannel();
        while (port.enter(next) && handshake.test(next)) {
            open.add(next);
            next = new EmbeddedChannel();
        }
        next.close();
        return open;
    }

    @Test
    void aFullPortRefusesOnlyTheHostThatFillsIt() {
        AtomicReference<String> host = new AtomicReference<>("busy");
        ConnectionCount port = new ConnectionCount("port", 80, "the test", _ -> host.get());

        List<Channel> busy = fill(port, _ -> true);
        host.set("calm");

        assertThat(busy).hasSize(80);
        assertThat(fill(port, _ -> true)).hasSize(8);
        busy.forEach(Channel::close);
        assertThat(port.open()).isEqualTo(8);
    }

    @Test
    void certificatesTellTheClientsOfOneHostApart() {
        ConnectionCount port = new ConnectionCount("port", 80, "the test", _ -> "host");

        assertThat(fill(port, channel -> port.identify(channel, "busy"))).hasSize(80);
        assertThat(fill(port, channel -> port.identify(channel, "calm"))).hasSize(8);
    }

    @Test
    void aTenantsFullShareRefusesOnlyTheClientThatFillsIt() {
        AtomicReference<String> host = new AtomicReference<>("busy");
        ConnectionCount port = new ConnectionCount("port", 80, "the test", _ -> host.get());

        assertThat(fill(port, channel -> port.assign(channel, "acme"))).hasSize(60);
        host.set("calm");

        assertThat(fill(port, channel -> port.assign(channel, "acme"))).hasSize(5);
    }

    @Test
    void theOldestStalledHandshakesGiveWayWhenThePortIsFull() {
        Channel established = handshaking();
        count.handshakeEnded(established);
        List<Channel> stalled = Stream.generate(this::handshaking).limit(8).toList();

        await().pollInSameThread().until(() -> count.enter(new EmbeddedChannel()));

        assertThat(established.isOpen()).isTrue();
        assertThat(stalled.getFirst().isOpen()).isFalse();
        assertThat(stalled.subList(2, 8)).allMatch(Channel::isOpen);
    }
}
