package io.lattice.gateway.rpc;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.Status;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class StreamHandoverTest {
    private static final Status HANDOVER = StreamHandover.status(List.of(), "");

    @Test
    void aStreamIsInterruptedInsteadOfHandedOverWithoutAHeldRequest() {
        assertThat(closed(HANDOVER, true)).containsExactly(StreamHandover.INTERRUPTED);
    }

    @Test
    void everyOtherEndPassesUnchanged() {
        assertThat(closed(HANDOVER, false)).containsExactly(HANDOVER);
        assertThat(closed(Status.PERMISSION_DENIED, true))
                .containsExactly(Status.PERMISSION_DENIED);
    }

    private static List<Status> closed(Status status, boolean holdsRequest) {
        RecordingCall call = new RecordingCall();
        StreamHandover.preventedWhile(() -> holdsRequest, call).close(status, new Metadata());
        return call.ends;
    }

    private static final class RecordingCall extends ServerCall<String, String> {
        private final List<Status> ends = new ArrayList<>();

        @Override
        public void close(Status status, Metadata trailers) {
            ends.add(status);
        }

        @Override
        public void request(int count) {}

        @Override
        public void sendHeaders(Metadata headers) {}

        @Override
        public void sendMessage(String message) {}

        @Override
        public boolean isCancelled() {
            return false;
        }

        @Override
        public MethodDescriptor<String, String> getMethodDescriptor() {
            throw new UnsupportedOperationException();
        }
    }
}
