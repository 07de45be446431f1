package io.lattice.raft.ratis;

import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.MethodDescriptor;
import java.io.IOException;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotReplyProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.grpc.RaftServerProtocolServiceGrpc;
import org.apache.ratis.protocol.RaftPeerId;

/// Creates gRPC calls on the two connections to a follower. Heartbeats have their own
/// connection, so that they don't wait behind entries and snapshots.
///
/// The gRPC listener of each call runs on the connection's event loop, which saves a thread switch
/// for each response. The listener must not block. Thread-safe.
record FollowerChannels(PeerChannels channels, RaftPeerId follower) {
    private static final CallOptions ON_EVENT_LOOP =
            CallOptions.DEFAULT.withExecutor(Runnable::run);

    private static final MethodDescriptor<AppendEntriesRequestProto, AppendEntriesReplyProto>
            APPEND = RaftServerProtocolServiceGrpc.getAppendEntriesMethod();

    ClientCall<AppendEntriesRequestProto, AppendEntriesReplyProto> heartbeats() throws IOException {
        return heartbeatChannel().newCall(APPEND, ON_EVENT_LOOP);
    }

    ClientCall<AppendEntriesRequestProto, AppendEntriesReplyProto> entries() throws IOException {
        return dataChannel().newCall(APPEND, ON_EVENT_LOOP);
    }

    ClientCall<InstallSnapshotRequestProto, InstallSnapshotReplyProto> snapshot()
            throws IOException {
        return dataChannel()
                .newCall(RaftServerProtocolServiceGrpc.getInstallSnapshotMethod(), ON_EVENT_LOOP);
    }

    /// Resets gRPC's backoff after a failure to connect, which can last up to two minutes.
    void reconnect() throws IOException {
        channels.tryNow(follower);
    }

    private ManagedChannel heartbeatChannel() throws IOException {
        return channels.to(follower).heartbeats();
    }

    private ManagedChannel dataChannel() throws IOException {
        return channels.to(follower).data();
    }
}
