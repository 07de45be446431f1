package io.lattice.gateway.groups;

import io.grpc.BindableService;
import io.grpc.Context;
import io.grpc.Deadline;
import io.grpc.MethodDescriptor;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.grpc.stub.ServerCalls;
import io.lattice.gateway.rpc.ErrorMapper;
import io.lattice.proto.peer.GroupsGrpc;
import io.lattice.raft.GroupHandle;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// Implements `lattice.peer.v1.Groups` from handlers that block. Other nodes call it on the Raft
/// port, where each call gets a virtual thread. This node calls the same handlers directly.
///
/// All handlers are added before the service is bound. It is thread-safe from then on.
public final class GroupsService implements BindableService {
    /// The timeout of a call whose sender has named none.
    private static final long TIMEOUT_SECONDS = 20;

    private final Function<String, @Nullable GroupHandle> groups;
    private final Map<MethodDescriptor<?, ?>, Handler<?, ?>> handlers = new ConcurrentHashMap<>();

    /// Serves one method.
    @FunctionalInterface
    public interface Handler<Q, A> {
        /// Returns the response.
        ///
        /// @throws StatusRuntimeException if the call fails
        A handle(Q request, Deadline deadline) throws InterruptedException;
    }

    /// Creates the service, without any handler.
    ///
    /// @param groups returns this node's member of a group, or null if it does not serve that group
    public GroupsService(Function<String, @Nullable GroupHandle> groups) {
        this.groups = groups;
    }

    /// Adds the handler of a method.
    public <Q, A> void handle(MethodDescriptor<Q, A> method, Handler<Q, A> handler) {
        handlers.put(method, handler);
    }

    boolean serves(String group) {
        return groups.apply(group) != null;
    }

    /// Returns the member that stands in for this node's sick member of a group, or null.
    GroupHandle.@Nullable Member relayTarget(String group) {
        GroupHandle member = groups.apply(group);
        return member == null ? null : member.relayTarget();
    }

    /// Returns this node's member of a group.
    ///
    /// @throws StatusRuntimeException with UNIMPLEMENTED if this node does not serve the group
    public GroupHandle member(String group) {
        GroupHandle member = groups.apply(group);
        if (member == null) {
            throw Status.UNIMPLEMENTED
                    .withDescription("lattice: the node does not serve group " + group)
                    .asRuntimeException();
        }
        return member;
    }

    /// Calls a handler directly.
    @SuppressWarnings("unchecked") // `handle` has paired the method with a handler of its types.
    public <Q, A> A call(MethodDescriptor<Q, A> method, Q request, Deadline deadline)
            throws InterruptedException {
        Handler<Q, A> handler = (Handler<Q, A>) Objects.requireNonNull(handlers.get(method));
        try {
            return handler.handle(request, deadline);
        } catch (RuntimeException e) {
            throw ErrorMapper.status(e).asRuntimeException();
        }
    }

    @Override
    public ServerServiceDefinition bindService() {
        ServerServiceDefinition.Builder service =
                ServerServiceDefinition.builder(GroupsGrpc.SERVICE_NAME);
        handlers.keySet().forEach(method -> service.addMethod(bind(method)));
        return service.build();
    }

    private <Q, A> ServerMethodDefinition<Q, A> bind(MethodDescriptor<Q, A> method) {
        return ServerMethodDefinition.create(
                method,
                ServerCalls.asyncUnaryCall((request, observer) -> {
                    Deadline deadline =
                            Objects.requireNonNullElseGet(
                                    Context.current().getDeadline(),
                                    () -> Deadline.after(TIMEOUT_SECONDS, TimeUnit.SECONDS));
                    Blocking.serve(observer, () -> call(method, request, deadline));
                }));
    }
}
