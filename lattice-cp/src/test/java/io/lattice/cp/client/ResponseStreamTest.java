package io.lattice.cp.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.lattice.proto.etcdserverpb.MaintenanceGrpc;
import io.lattice.proto.etcdserverpb.SnapshotRequest;
import io.lattice.proto.etcdserverpb.SnapshotResponse;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class ResponseStreamTest {
    private static final SnapshotResponse QUARTER =
            SnapshotResponse.newBuilder()
                    .setBlob(ByteString.copyFrom(new byte[ResponseStream.UNREAD_BYTES_MAX / 4]))
                    .build();

    @Test
    void responsesAreReceivedUpToTheLimitAndReadBeforeTheFailure() throws Exception {
        EndlessChannel channel = new EndlessChannel();
        ResponseStream<SnapshotResponse> stream =
                new ResponseStream<>(
                        channel,
                        MaintenanceGrpc.getSnapshotMethod(),
                        CallOptions.DEFAULT,
                        SnapshotRequest.getDefaultInstance());
        assertThat(channel.sent).isEqualTo(4);

        assertThat(stream.next()).isEqualTo(QUARTER);
        assertThat(channel.sent).isEqualTo(5);

        stream.close();
        for (int i = 0; i < 4; i++) {
            assertThat(stream.next()).isEqualTo(QUARTER);
        }
        assertThatThrownBy(stream::next).hasMessageContaining("CANCELLED");
    }

    /// Sends a response for each one that is requested.
    private static final class EndlessChannel extends Channel {
        private int sent;

        @Override
        public String authority() {
            return "etcd";
        }

        @Override
        public <Q, A> ClientCall<Q, A> newCall(MethodDescriptor<Q, A> method, CallOptions options) {
            return new ClientCall<>() {
                private ClientCall.Listener<A> listener = new ClientCall.Listener<>() {};
                private boolean cancelled;

                @Override
                public void start(ClientCall.Listener<A> receiver, Metadata headers) {
                    listener = receiver;
                }

                @Override
                public void request(int count) {
                    for (int i = 0; i < count && !cancelled; i++) {
                        sent++;
                        listener.onMessage(method.parseResponse(QUARTER.toByteString().newInput()));
                    }
                }

                @Override
                public void cancel(@Nullable String message, @Nullable Throwable cause) {
                    cancelled = true;
                    listener.onClose(Status.CANCELLED, new Metadata());
                }

                @Override
                public void halfClose() {}

                @Override
                public void sendMessage(Q request) {}
            };
        }
    }
}
