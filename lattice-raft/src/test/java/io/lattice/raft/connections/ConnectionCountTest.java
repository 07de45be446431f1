package io.lattice.raft.connections;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.netty.channel.Channel;
import io.netty.channel.embedded.EmbeddedChannel;
import java.util.List;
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
