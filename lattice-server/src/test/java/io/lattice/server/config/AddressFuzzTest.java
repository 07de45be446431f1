package io.lattice.server.config;

import static org.assertj.core.api.Assertions.assertThat;

import com.code_intelligence.jazzer.junit.FuzzTest;
import io.lattice.gateway.wire.HostPort;
import java.nio.charset.StandardCharsets;

/// Any text is an address that reads the same again, or none.
class AddressFuzzTest {
    @FuzzTest
    void anyAddress(byte[] data) {
        HostPort address = HostPort.parse(new String(data, StandardCharsets.UTF_8));

        if (address != null) {
            assertThat(HostPort.parse(address.toString())).isEqualTo(address);
            assertThat(address.collidesWith(address)).isTrue();
        }
    }
}
