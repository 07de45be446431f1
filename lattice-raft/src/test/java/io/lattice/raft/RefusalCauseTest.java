package io.lattice.raft;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Status;
import java.io.IOException;
import org.junit.jupiter.api.Test;

class RefusalCauseTest {
    @Test
    void theTrailerDecidesWhateverTheDescriptionSays() {
        Throwable failure =
                new IOException(
                        Status.UNAVAILABLE
                                .withDescription("lattice: this node has another cluster.name")
                                .asRuntimeException(RefusalCause.UNREACHED_GROUP.trailers()));

        assertThat(RefusalCause.UNREACHED_GROUP.explains(failure)).isTrue();
        assertThat(RefusalCause.OTHER_CLUSTER.explains(failure)).isFalse();
    }

    @Test
    void aRefusalOfAReleasedVersionIsRecognizedWithoutTheTrailer() {
        Throwable failure =
                Status.PERMISSION_DENIED
                        .withDescription("lattice: this node has another cluster.name")
                        .asRuntimeException();

        assertThat(RefusalCause.OTHER_CLUSTER.explains(failure)).isTrue();
        assertThat(RefusalCause.UNREACHED_GROUP.explains(failure)).isFalse();
    }
}
