package io.lattice.server.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.bootstrap.Bootstrap;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.channel.epoll.EpollDomainDatagramChannel;
import io.netty.channel.epoll.EpollIoHandler;
import io.netty.channel.unix.DomainDatagramPacket;
import io.netty.channel.unix.DomainSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ServiceManagerTest {
    @TempDir Path directory;

    @Test
    void itIsToldOnItsSocket() throws Exception {
        String socket = directory.resolve("notify").toString();
        CompletableFuture<String> told = new CompletableFuture<>();
        EventLoopGroup loop = new MultiThreadIoEventLoopGroup(1, EpollIoHandler.newFactory());
        try {
            var _ =
                    new Bootstrap()
                            .group(loop)
                            .channel(EpollDomainDatagramChannel.class)
                            .handler(
                                    new SimpleChannelInboundHandler<DomainDatagramPacket>() {
                                        @Override
                                        protected void channelRead0(
                                                ChannelHandlerContext ctx,
                                                DomainDatagramPacket packet) {
                                            told.complete(
                                                    packet.content()
                                                            .toString(StandardCharsets.US_ASCII));
                                        }
                                    })
                            .bind(new DomainSocketAddress(socket))
                            .sync();

            ServiceManager.tellReady(socket);

            assertThat(told.get(20, TimeUnit.SECONDS)).isEqualTo("READY=1");
        } finally {
            var _ = loop.shutdownGracefully();
        }
    }
}
