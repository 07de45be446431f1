package io.lattice.gateway.http;

import static org.assertj.core.api.Assertions.assertThat;

import io.lattice.gateway.admission.ClientId;
import io.lattice.gateway.admission.LoopTurns;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.codec.http2.Http2CodecUtil;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class FairReadsTest {
    private static final int PAYLOAD_BYTES = 300;
    private static final int FRAME_BYTES = Http2CodecUtil.FRAME_HEADER_LENGTH + PAYLOAD_BYTES;

    private final ByteBuf received = Unpooled.buffer();
    private final List<Integer> slices = new ArrayList<>();
    private final List<String> served = new ArrayList<>();
    private long nanos;
    private long nanosPerSlice;
    private final EmbeddedChannel channel = new EmbeddedChannel();
    private final LoopTurns turns = new LoopTurns(channel.eventLoop(), () -> nanos);

    FairReadsTest() {
        serve(channel, "runaway");
    }

    private EmbeddedChannel serve(EmbeddedChannel connection, String client) {
        connection
                .pipeline()
                .addLast(
                        new FairReads(turns, () -> new ClientId(client, "host")),
                        new ChannelInboundHandlerAdapter() {
                            @Override
                            public void channelRead(ChannelHandlerContext ctx, Object message) {
                                ByteBuf slice = (ByteBuf) message;
                                slices.add(slice.readableBytes());
                                served.add(client);
                                received.writeBytes(slice);
                                slice.release();
                                nanos += nanosPerSlice;
                            }
                        });
        return connection;
    }

    private static ByteBuf connection(int frames) {
        ByteBuf bytes = Unpooled.buffer().writeBytes(Http2CodecUtil.connectionPrefaceBuf());
        for (int i = 0; i < frames; i++) {
            bytes.writeMedium(PAYLOAD_BYTES).writeShort(0).writeInt(i).writeZero(PAYLOAD_BYTES);
        }
        return bytes;
    }

    @Test
    void aBurstIsInterruptedAndNothingIsReadUntilItIsDelivered() {
        nanosPerSlice = LoopTurns.TURN_NANOS / 2;

        ByteBuf sent = connection(1_000);

        channel.pipeline().fireChannelRead(sent.readRetainedSlice(500 * FRAME_BYTES));
        channel.pipeline().fireChannelRead(sent);

        assertThat(slices).hasSize(2).last().isEqualTo(FairReads.SLICE_FRAMES * FRAME_BYTES);
        assertThat(channel.config().isAutoRead()).isFalse();
        while (!channel.config().isAutoRead()) {
            var _ = channel.runScheduledPendingTasks();
        }
        assertThat(received).isEqualTo(connection(1_000));
    }

    @Test
    void manyConnectionsOfOneClientShareOneTurn() {
        nanosPerSlice = LoopTurns.TURN_NANOS;

        for (int i = 0; i < 200; i++) {
            serve(new EmbeddedChannel(), "runaway").pipeline().fireChannelRead(connection(2));
        }
        serve(new EmbeddedChannel(), "polite").pipeline().fireChannelRead(connection(2));

        assertThat(served).containsExactly("runaway", "polite");
        while (channel.runScheduledPendingTasks() >= 0) {
            assertThat(served.size()).isLessThanOrEqualTo(201);
        }
        assertThat(served).hasSize(201);
    }

    @Test
    void theBytesThatWaitOnALoopAreBounded() {
        nanosPerSlice = LoopTurns.TURN_NANOS;
        int bytesEach = connection(200).readableBytes();

        for (int i = 0; i < 200; i++) {
            serve(new EmbeddedChannel(), "runaway").pipeline().fireChannelRead(connection(200));
        }

        assertThat(200 * bytesEach - received.readableBytes()).isBetween(1 << 20, 3 << 20);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 7, 25, 26, 1_000})
    void framesAreFollowedWhereverAReadEnds(int readBytes) {
        ByteBuf sent = connection(100);
        int tailBytes = 2 * FairReads.SLICE_FRAMES * FRAME_BYTES;
        while (sent.readableBytes() > tailBytes) {
            channel.writeInbound(
                    sent.readRetainedSlice(Math.min(readBytes, sent.readableBytes() - tailBytes)));
        }
        slices.clear();

        channel.writeInbound(sent);

        assertThat(slices).containsExactly(tailBytes / 2, tailBytes / 2);
        assertThat(received).isEqualTo(connection(100));
    }

    @Test
    void aBurstOfSmallBuffersIsInterruptedToo() {
        nanosPerSlice = LoopTurns.TURN_NANOS;
        ByteBuf sent = connection(100);

        while (sent.isReadable()) {
            channel.pipeline()
                    .fireChannelRead(
                            sent.readRetainedSlice(Math.min(FRAME_BYTES, sent.readableBytes())));
        }

        assertThat(slices).hasSize(1);
    }

    @Test
    void framesThatWaitAreReleasedWhenTheConnectionEnds() {
        nanosPerSlice = LoopTurns.TURN_NANOS;
        ByteBuf sent = connection(1_000);
        channel.pipeline().fireChannelRead(sent);

        channel.pipeline().fireChannelInactive();

        assertThat(sent.refCnt()).isZero();
    }
}
