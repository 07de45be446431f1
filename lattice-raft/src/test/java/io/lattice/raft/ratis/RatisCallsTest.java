package io.lattice.raft.ratis;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.CompletionException;
import org.apache.ratis.protocol.exceptions.ResourceUnavailableException;
import org.junit.jupiter.api.Test;

class RatisCallsTest {
    @Test
    void wantOfRoomIsToldFromOtherRefusals() {
        Throwable noPermit = new ResourceUnavailableException("no permit");

        assertThat(RatisCalls.isWantOfRoom(noPermit)).isTrue();
        assertThat(RatisCalls.isWantOfRoom(new CompletionException(noPermit))).isTrue();
        assertThat(RatisCalls.isWantOfRoom(new IllegalStateException("not the leader"))).isFalse();
    }
}
