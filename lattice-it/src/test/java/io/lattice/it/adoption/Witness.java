package io.lattice.it.adoption;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.Channel;
import io.grpc.stub.BlockingClientCall;
import io.lattice.proto.etcdserverpb.LeaseGrpc;
import io.lattice.proto.etcdserverpb.LeaseKeepAliveRequest;
import io.lattice.proto.etcdserverpb.LeaseKeepAliveResponse;
import io.lattice.proto.etcdserverpb.WatchCreateRequest;
import io.lattice.proto.etcdserverpb.WatchGrpc;
import io.lattice.proto.etcdserverpb.WatchRequest;
import io.lattice.proto.etcdserverpb.WatchResponse;
import java.util.concurrent.TimeUnit;

/// A client that keeps one watch of all keys and one keepalive stream open. It never reconnects.
final class Witness implements AutoCloseable {
    private final BlockingClientCall<WatchRequest, WatchResponse> watch;
    private final BlockingClientCall<LeaseKeepAliveRequest, LeaseKeepAliveResponse> renewals;

    Witness(Channel channel) throws Exception {
        ByteString all = ByteString.copyFrom(new byte[] {0});
        watch = WatchGrpc.newBlockingV2Stub(channel).watch();
        renewals = LeaseGrpc.newBlockingV2Stub(channel).leaseKeepAlive();
        watch.write(
                WatchRequest.newBuilder()
                        .setCreateRequest(
                                WatchCreateRequest.newBuilder().setKey(all).setRangeEnd(all))
                        .build());
        assertThat(next().getCreated()).isTrue();
    }

    WatchResponse next() throws Exception {
        return watch.read(Trial.LIMIT.toSeconds(), TimeUnit.SECONDS);
    }

    /// Returns the revision of the next event.
    long nextRevision() throws Exception {
        return next().getEvents(0).getKv().getModRevision();
    }

    /// Returns the lease's TTL.
    long renew(long lease) throws Exception {
        renewals.write(LeaseKeepAliveRequest.newBuilder().setID(lease).build());
        return renewals.read(Trial.LIMIT.toSeconds(), TimeUnit.SECONDS).getTTL();
    }

    @Override
    public void close() {
        watch.cancel("the test has ended", null);
        renewals.cancel("the test has ended", null);
    }
}
