package io.lattice.gateway.kv;

import com.google.protobuf.MessageLite;
import io.grpc.BindableService;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCallHandler;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.ServerCalls;
import io.grpc.stub.StreamObserver;
import io.lattice.gateway.admission.CallTrace;
import io.lattice.gateway.admission.ClientId;
import io.lattice.gateway.admission.FairExecutor;
import io.lattice.gateway.admission.Tenant;
import io.lattice.gateway.auth.Credentials;
import io.lattice.gateway.rpc.Authorities;
import io.lattice.gateway.rpc.CommandResponder;
import io.lattice.gateway.rpc.ErrorMapper;
import io.lattice.gateway.rpc.Headers;
import io.lattice.gateway.rpc.LinearizableGate;
import io.lattice.gateway.rpc.Reply;
import io.lattice.gateway.rpc.RequestLimits;
import io.lattice.gateway.rpc.ServiceMethods;
import io.lattice.gateway.wire.LongMessage;
import io.lattice.gateway.wire.StreamControl;
import io.lattice.proto.command.Command;
import io.lattice.proto.etcdserverpb.CompactionRequest;
import io.lattice.proto.etcdserverpb.CompactionResponse;
import io.lattice.proto.etcdserverpb.DeleteRangeRequest;
import io.lattice.proto.etcdserverpb.DeleteRangeResponse;
import io.lattice.proto.etcdserverpb.KVGrpc;
import io.lattice.proto.etcdserverpb.PutRequest;
import io.lattice.proto.etcdserverpb.PutResponse;
import io.lattice.proto.etcdserverpb.RangeRequest;
import io.lattice.proto.etcdserverpb.RangeResponse;
import io.lattice.proto.etcdserverpb.RangeStreamResponse;
import io.lattice.proto.etcdserverpb.TxnRequest;
import io.lattice.proto.etcdserverpb.TxnResponse;
import io.lattice.proto.inspect.StageTime.Stage;
import io.lattice.raft.GroupHandle;
import io.lattice.statemachine.mvcc.ReadView;
import io.lattice.statemachine.txn.Refusal;
import io.lattice.statemachine.txn.RefusalException;
import io.lattice.statemachine.txn.RequestChecks;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/// Implements etcd's KV gRPC service (`etcdserverpb.KV`). Writes are proposed to Raft. Reads,
/// including read-only transactions, wait for a read index unless they are serializable. Each call
/// operates on its tenant's keyspace, the isolated set of keys and revisions that belongs to that
/// tenant.
public final class KvService implements KVGrpc.AsyncService, BindableService {
    private final GroupHandle group;
    private final RequestLimits limits;
    private final LinearizableGate gate;
    private final Authorities authorities;
    private final Headers headers;
    private final FairExecutor scans;
    private final ActiveReads reads;

    /// Creates the service for one Raft group.
    ///
    /// @param scans runs reads that may take long
    /// @param reads tracks the reads in flight whose responses are produced as clients read them
    /// @param gate the check that linearizable requests must pass
    public KvService(
            GroupHandle group,
            Headers headers,
            RequestLimits limits,
            Authorities authorities,
            FairExecutor scans,
            ActiveReads reads,
            LinearizableGate gate) {
        this.gate = gate;
        this.group = group;
        this.limits = limits;
        this.authorities = authorities;
        this.headers = headers;
        this.scans = scans;
        this.reads = reads;
    }

    /// Returns the generated service binding, with custom bindings for the methods that may respond
    /// with a [LongMessage] and need to control their stream.
    @Override
    public ServerServiceDefinition bindService() {
        return ServiceMethods.map(
                KVGrpc.bindService(this),
                method ->
                        switch (method.getMethodDescriptor().getBareMethodName()) {
                            case "Range" -> bind(KVGrpc.getRangeMethod(), this::range);
                            case "RangeStream" ->
                                    bind(KVGrpc.getRangeStreamMethod(), this::rangeStream);
                            case "Put" -> bind(KVGrpc.getPutMethod(), this::put);
                            case "DeleteRange" ->
                                    bind(KVGrpc.getDeleteRangeMethod(), this::deleteRange);
                            case "Txn" -> bind(KVGrpc.getTxnMethod(), this::txn);
                            case null, default -> method;
                        });
    }

    /// Returns a method of this service with the marshaller that also accepts a [LongMessage].
    public static <Q, A> MethodDescriptor<Q, A> onTheWire(MethodDescriptor<Q, A> method) {
        return method.toBuilder(
                        method.getRequestMarshaller(),
                        LongMessage.marshaller(method.getResponseMarshaller()))
                .build();
    }

    /// A service method that controls the transport stream of its call.
    @FunctionalInterface
    private interface Reading<Q, A> {
        /// Serves one request.
        ///
        /// @param stream null if the response must be built in one piece
        void serve(Q request, StreamObserver<A> observer, @Nullable StreamControl stream);
    }

    private static <Q, A> ServerMethodDefinition<Q, A> bind(
            MethodDescriptor<Q, A> method, Reading<Q, A> service) {
        boolean unary = method.getType() == MethodDescriptor.MethodType.UNARY;
        return ServerMethodDefinition.create(
                onTheWire(method),
                (call, metadata) -> {
                    StreamControl stream = StreamControl.of(call).orElse(null);
                    ServerCallHandler<Q, A> handler =
                            unary
                                    ? ServerCalls.asyncUnaryCall((request, observer) ->
                                            service.serve(request, observer, stream))
                                    : ServerCalls.asyncServerStreamingCall((request, observer) ->
                                            service.serve(request, observer, stream));
                    return handler.startCall(call, metadata);
                });
    }

    /// Serves a range for another service of this node. Such requests are small, so the response is
    /// built in one piece.
    @Override
    public void range(RangeRequest request, StreamObserver<RangeResponse> observer) {
        range(request, observer, null);
    }

    private void range(
            RangeRequest request,
            StreamObserver<RangeResponse> observer,
            @Nullable StreamControl stream) {
        Refusal refusal = RequestChecks.check(request);
        if (refusal != null) {
            new Reply<>(observer).fail(ErrorMapper.status(refusal));
            return;
        }
        read(new ReadRequest.OfRange(request), request.getSerializable(), observer, stream);
    }

    private void rangeStream(
            RangeRequest request,
            StreamObserver<RangeStreamResponse> observer,
            @Nullable StreamControl stream) {
        Refusal refusal = RequestChecks.checkStream(request);
        if (refusal != null) {
            new Reply<>(observer).fail(ErrorMapper.status(refusal));
            return;
        }
        read(
                new ReadRequest.OfStream(request),
                request.getSerializable(),
                observer,
                stream == null ? StreamControl.NONE : stream);
    }

    /// Serves a read, after waiting for a read index unless the read is serializable.
    ///
    /// @param stream null if the response must be built in one piece
    private <A extends MessageLite> void read(
            ReadRequest<A> question,
            boolean serializable,
            StreamObserver<A> observer,
            @Nullable StreamControl stream) {
        ChunkedRead.ReadContext context = place();
        if (stream != null && observer instanceof ServerCallStreamObserver<A> call) {
            Read<A> read = new Read<>(call, context, question, stream);
            awaitRead(context.keyspace(), serializable, true, read::start, read::fail);
            return;
        }
        Reply<A> reply = new Reply<>(observer);
        Runnable whole = () -> reply.guard(() -> reply.ok(whole(question, context)));
        awaitRead(
                context.keyspace(),
                serializable,
                false,
                () -> reply.guard(() -> context.lane().execute(whole)),
                reply::fail);
    }

    /// Passes the gate. A linearizable read then also waits for the tenant's authority.
    private void awaitRead(
            int keyspace,
            boolean serializable,
            boolean repeatable,
            Runnable ready,
            Consumer<StatusRuntimeException> refused) {
        if (!serializable) {
            group.proposer().noteReader(ClientId.current().number());
        }
        Runnable current = () -> authorities.of(keyspace).awaitCurrent(keyspace, ready, refused);
        gate.awaitRead(serializable, repeatable, serializable ? ready : current, refused);
    }

    private ChunkedRead.ReadContext place() {
        int keyspace = Tenant.current().keyspace();
        ClientId client = ClientId.current();
        return new ChunkedRead.ReadContext(
                group,
                headers,
                keyspace,
                scans.of(keyspace, client),
                reads,
                limits.requestBytes(),
                Credentials.current(),
                client,
                CallTrace.current());
    }

    private static <A extends MessageLite> A whole(
            ReadRequest<A> question, ChunkedRead.ReadContext context) {
        try (ReadView view = context.group().store().view()) {
            return Objects.requireNonNull(
                    question.atOnce(context.query(view), context.keyspace(), Long.MAX_VALUE));
        }
    }

    /// Serves a put for another service of this node, like [#range(RangeRequest, StreamObserver)].
    @Override
    public void put(PutRequest request, StreamObserver<PutResponse> observer) {
        put(request, observer, null);
    }

    private void put(
            PutRequest request,
            StreamObserver<PutResponse> observer,
            @Nullable StreamControl stream) {
        propose(
                Tenant.current().route().command().setPut(request),
                RequestChecks.check(request),
                request.getSerializedSize(),
                request.getPrevKv()
                        ? answer(observer, stream, command -> command.setPut(request), false)
                        : new CommandResponder<>(new Reply<>(observer)));
    }

    /// Serves a delete for another service of this node, like
    /// [#range(RangeRequest, StreamObserver)].
    @Override
    public void deleteRange(
            DeleteRangeRequest request, StreamObserver<DeleteRangeResponse> observer) {
        deleteRange(request, observer, null);
    }

    private void deleteRange(
            DeleteRangeRequest request,
            StreamObserver<DeleteRangeResponse> observer,
            @Nullable StreamControl stream) {
        propose(
                Tenant.current().route().command().setDeleteRange(request),
                RequestChecks.check(request),
                request.getSerializedSize(),
                request.getPrevKv()
                        ? answer(
                                observer, stream, command -> command.setDeleteRange(request), false)
                        : new CommandResponder<>(new Reply<>(observer)));
    }

    /// Creates the responder for a write. If the response is too large to build while the write is
    /// applied, it is built as the client reads it, from the state right after the write.
    ///
    /// @param stream null if the response is small
    /// @param write puts the request into a command
    /// @param sorts whether the response may need sorting
    private <A extends MessageLite> CommandResponder<A> answer(
            StreamObserver<A> observer,
            @Nullable StreamControl stream,
            UnaryOperator<Command.Builder> write,
            boolean sorts) {
        Reply<A> reply = new Reply<>(observer);
        if (stream == null || !(observer instanceof ServerCallStreamObserver<A> call)) {
            return new CommandResponder<>(reply);
        }
        ChunkedRead.ReadContext context = place();
        LargeResponse answer = new LargeResponse(context.memory(), stream);
        PacedCall paced = new PacedCall(call, answer::close);
        return new CommandResponder<>(
                reply,
                response -> {
                    answer.note(response.getSerializedSize());
                    reply.ok(response);
                },
                before -> {
                    Command command = write.apply(Command.newBuilder()).build();
                    long sortBytes = sorts ? context.reads().sortBytes() : 0;
                    ChunkedUnaryRead read =
                            new ChunkedUnaryRead(
                                    call,
                                    context,
                                    (query, stopped) ->
                                            query.applied(
                                                    context.keyspace(),
                                                    command,
                                                    before,
                                                    sortBytes,
                                                    stopped),
                                    stream,
                                    sortBytes);
                    read.keepView();
                    paced.begin(read);
                });
    }

    /// Serves a transaction for another service of this node, like
    /// [#range(RangeRequest, StreamObserver)].
    @Override
    public void txn(TxnRequest request, StreamObserver<TxnResponse> observer) {
        txn(request, observer, null);
    }

    private void txn(
            TxnRequest request,
            StreamObserver<TxnResponse> observer,
            @Nullable StreamControl stream) {
        Refusal refusal = RequestChecks.check(request, limits.txnOps());
        if (refusal == null && RequestChecks.isReadOnly(request)) {
            boolean serializable = RequestChecks.isSerializable(request);
            read(new ReadRequest.OfTxn(request), serializable, observer, stream);
            return;
        }
        StatusRuntimeException outdated =
                refusal == null && RequestChecks.readsOrCompares(request)
                        ? gate.linearizable()
                        : null;
        if (outdated != null) {
            new Reply<>(observer).fail(outdated);
            return;
        }
        propose(
                Tenant.current().route().command().setTxn(request),
                refusal,
                request.getSerializedSize(),
                stream == null
                        ? wholeAnswer(request, observer)
                        : answer(observer, stream, command -> command.setTxn(request), true));
    }

    /// Creates the responder for a transaction from another service of this node.
    private CommandResponder<TxnResponse> wholeAnswer(
            TxnRequest request, StreamObserver<TxnResponse> observer) {
        Reply<TxnResponse> reply = new Reply<>(observer);
        ChunkedRead.ReadContext context = place();
        Command command = Command.newBuilder().setTxn(request).build();
        return new CommandResponder<>(
                reply, reply::ok, before -> WholeTxnResponse.send(command, before, context, reply));
    }

    @Override
    public void compact(CompactionRequest request, StreamObserver<CompactionResponse> observer) {
        CompletableFuture<Void> gone = new CompletableFuture<>();
        Reply<CompactionResponse> reply = new Reply<>(observer, () -> gone.complete(null));
        Tenant tenant = Tenant.current();
        propose(
                tenant.route().command().setCompact(request),
                null,
                request.getSerializedSize(),
                new CommandResponder<>(
                        reply,
                        response -> {
                            if (request.getPhysical()) {
                                reply.trace().enter(Stage.EXECUTING);
                                CompletableFuture<Void> done =
                                        authorities
                                                .of(tenant.keyspace())
                                                .compacted(
                                                        tenant.keyspace(), request.getRevision());
                                var _ = gone.thenRun(() -> done.cancel(false));
                                answer(response, done, reply);
                            } else {
                                reply.ok(response);
                            }
                        }));
    }

    /// Responds once the compacted data is physically removed. There is no timeout while the client
    /// waits, because a timeout would suggest that nothing was compacted.
    private static void answer(
            CompactionResponse response,
            CompletableFuture<Void> done,
            Reply<CompactionResponse> reply) {
        var _ =
                done.whenComplete((_, e) -> {
                    if (e == null) {
                        reply.ok(response);
                    } else {
                        reply.fail(ErrorMapper.status(e));
                    }
                });
    }

    private void propose(
            Command.Builder command,
            @Nullable Refusal refusal,
            int encodedBytes,
            CommandResponder<?> answer) {
        Command checked = checked(command, refusal, encodedBytes, answer);
        if (checked != null) {
            authorities.of(checked.getKeyspace()).write(checked, answer);
        }
    }

    /// Returns the command, ready to be proposed. If the command is refused, sends the error and
    /// returns null.
    private @Nullable Command checked(
            Command.Builder command,
            @Nullable Refusal refusal,
            int encodedBytes,
            CommandResponder<?> answer) {
        Refusal refused = refusal;
        if (refused == null) {
            try {
                Credentials.sign(command, group.auth(command.getKeyspace()));
            } catch (RefusalException e) {
                refused = e.refusal();
            }
        }
        if (refused == null && limits.isTooLarge(encodedBytes)) {
            refused = Refusal.REQUEST_TOO_LARGE;
        }
        if (refused != null) {
            answer.reply().fail(ErrorMapper.status(refused));
            return null;
        }
        return command.build();
    }
}
