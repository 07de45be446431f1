package io.lattice.gateway.routing;

import com.google.protobuf.WireFormat;
import io.grpc.Context;
import io.grpc.Contexts;
import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.Status;
import io.lattice.gateway.admission.Tenant;
import io.lattice.gateway.methods.MethodTrait;
import io.lattice.gateway.rpc.CommandResponder;
import io.lattice.gateway.rpc.EndableStreams;
import io.lattice.gateway.rpc.ReadOrder;
import io.lattice.gateway.rpc.StreamHandover;
import io.lattice.gateway.rpc.TokenWitness;
import io.lattice.proto.command.Command;
import io.lattice.proto.etcdserverpb.ResponseHeader;
import io.lattice.proto.peer.TokenHolder;
import io.lattice.raft.GroupHandle;
import io.lattice.raft.write.Proposer;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Takes the clients of one Raft group away from this node's member while that is sick. New calls are
/// relayed to a healthy member. Calls that wait here follow them, unless they may have written
/// something. Thread-safe.
public final class Diversion {

    /// The first byte of a message that starts with its field 1, which is a message.
    private static final int HEADER_TAG = (1 << 3) | WireFormat.WIRETYPE_LENGTH_DELIMITED;

    private final GroupHandle raft;
    private final ReadOrder order;
    private final TokenWitness tokens;
    private final BooleanSupplier learns;
    private final List<Runnable> handovers;
    private final EndableStreams relayed = new EndableStreams();

    /// Creates the diversion of one group.
    ///
    /// @param learns reports whether this node is a learner, which refuses clients
    /// @param handovers each gives the lasting calls of a service back to the router
    public Diversion(
            GroupHandle raft,
            ReadOrder order,
            TokenWitness tokens,
            BooleanSupplier learns,
            List<Runnable> handovers) {
        this.raft = raft;
        this.order = order;
        this.tokens = tokens;
        this.learns = learns;
        this.handovers = handovers;
    }

    /// Returns the member that should serve a method, or null if this one should.
    GroupHandle.@Nullable Member target(String method) {
        GroupHandle.Member target = target();
        return target == null || MethodTrait.LOCAL.appliesTo(method) ? null : target;
    }

    /// Returns the member that serves this one's clients, or null if there is none.
    GroupHandle.@Nullable Member target() {
        GroupHandle.Member target = raft.relayTarget();
        return target == null || learns.getAsBoolean() ? null : target;
    }

    /// Prepares a relay for the calls of this member's clients.
    <Q, A> ServerCallHandler<Q, A> through(
            GroupHandle.Member target, ServerCallHandler<Q, A> relay) {
        Supplier<@Nullable Status> lost =
                () -> raft.health().reaches(target.raftId()) ? null : StreamHandover.INTERRUPTED;
        return (call, headers) -> {
            headers.discardAll(ReadOrder.DIVERTED);
            headers.put(ReadOrder.DIVERTED, "true");
            MethodDescriptor<Q, A> method = call.getMethodDescriptor();
            boolean lastingStream = TenantFence.isLasting(method) && !TenantFence.isWaiting(method);
            int keyspace = Tenant.current().keyspace();
            ServerCall<Q, A> noting =
                    new SimpleForwardingServerCall<>(call) {
                        @Override
                        public void sendMessage(A response) {
                            long revision = lastingStream ? revisionOf(method, response) : 0;
                            if (revision > 0) {
                                order.noteRelayed(keyspace, revision);
                            } else {
                                order.noteRelayed();
                            }
                            super.sendMessage(response);
                        }
                    };
            // A lock call is never ended early. Its cleanup could delete the key of its repetition.
            ServerCallHandler<Q, A> next =
                    lastingStream
                            ? (stream, metadata) -> relayed.guard(stream, metadata, relay, lost)
                            : relay;
            TokenHolder holder = tokens.holder(headers);
            return holder == null
                    ? next.startCall(noting, headers)
                    : Contexts.interceptCall(
                            Context.current().withValue(TokenWitness.VOUCHED, holder),
                            noting,
                            headers,
                            next);
        };
    }

    /// Returns the revision in the header of a lasting stream's response, or 0 if it has none. The
    /// header is the first field of all such responses, and the rest is not read.
    private static <A> long revisionOf(MethodDescriptor<?, A> method, A response) {
        try (InputStream encoded = method.streamResponse(response)) {
            return encoded.read() == HEADER_TAG
                    ? ResponseHeader.parseDelimitedFrom(encoded).getRevision()
                    : 0;
        } catch (IOException e) {
            throw new IllegalStateException("a node has relayed a malformed response", e);
        }
    }

    /// Acts on the member's latest health. Never blocks.
    public void poll() {
        relayed.endDenied();
        if (target() == null) {
            order.catchUp();
            return;
        }
        raft.readIndex().giveBack();
        raft.proposer().giveBack(Diversion::isWholeCall);
        handovers.forEach(Runnable::run);
    }

    /// Returns whether a command is all that a client's call does.
    private static boolean isWholeCall(Command command, Proposer.Completion completion) {
        return completion instanceof CommandResponder<?> responder
                && responder.reply().isForClient()
                && (command.hasPut()
                        || command.hasDeleteRange()
                        || command.hasTxn()
                        || command.hasLeaseGrant()
                        || command.hasLeaseRevoke());
    }
}
