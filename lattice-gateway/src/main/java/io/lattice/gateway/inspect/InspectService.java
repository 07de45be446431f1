package io.lattice.gateway.inspect;

import io.grpc.ServerCallHandler;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ServerCalls;
import io.lattice.gateway.admission.FairExecutor;
import io.lattice.gateway.admission.Tenant;
import io.lattice.gateway.auth.Credentials;
import io.lattice.gateway.rpc.LinearizableGate;
import io.lattice.gateway.rpc.Reply;
import io.lattice.proto.inspect.BrowseRequest;
import io.lattice.proto.inspect.ChangeFilter;
import io.lattice.proto.inspect.ChangedKey;
import io.lattice.proto.inspect.ChangesRequest;
import io.lattice.proto.inspect.HistoryRequest;
import io.lattice.proto.inspect.InspectGrpc;
import io.lattice.proto.inspect.LeasesRequest;
import io.lattice.proto.inspect.LeasesResponse;
import io.lattice.proto.inspect.ScanPosition;
import io.lattice.proto.inspect.SearchRequest;
import io.lattice.proto.inspect.UsageRequest;
import io.lattice.raft.GroupHandle;
import io.lattice.statemachine.inspect.ChangesPage;
import io.lattice.statemachine.inspect.HistoryPage;
import io.lattice.statemachine.inspect.InspectedView;
import io.lattice.statemachine.inspect.LeasesPage;
import io.lattice.statemachine.inspect.PageBudget;
import io.lattice.statemachine.inspect.SearchPage;
import io.lattice.statemachine.inspect.TreePage;
import io.lattice.statemachine.inspect.UsagePage;
import io.lattice.statemachine.mvcc.ReadView;
import io.lattice.statemachine.txn.Caller;
import java.util.function.BiFunction;
import java.util.function.Supplier;
import java.util.function.ToIntFunction;

/// Implements the part of `lattice.inspect.v1.Inspect` that reads a tenant's data. Each page waits
/// for a read index unless it is serializable, and is then read from one view in the tenant's turn
/// on the scan threads.
public final class InspectService {
    private static final int DEPTH_MAX = 32;
    private static final int TEXT_BYTES_MAX = 256;
    private static final int EXCLUDED_PREFIXES_MAX = 32;

    private final GroupHandle group;
    private final LinearizableGate gate;
    private final FairExecutor scans;

    /// Creates the service of one Raft group.
    public InspectService(GroupHandle group, LinearizableGate gate, FairExecutor scans) {
        this.group = group;
        this.gate = gate;
        this.scans = scans;
    }

    /// Returns the methods. [NodeViews] has the others of the service.
    public ServerServiceDefinition bindService() {
        return ServerServiceDefinition.builder(InspectGrpc.SERVICE_NAME)
                .addMethod(
                        InspectGrpc.getBrowseMethod(), paged(InspectService::check, TreePage::read))
                .addMethod(
                        InspectGrpc.getSearchMethod(),
                        paged(InspectService::check, SearchPage::read))
                .addMethod(
                        InspectGrpc.getUsageMethod(), paged(InspectService::check, UsagePage::read))
                .addMethod(
                        InspectGrpc.getHistoryMethod(),
                        paged(InspectService::check, HistoryPage::read))
                .addMethod(
                        InspectGrpc.getChangesMethod(),
                        paged(InspectService::check, ChangesPage::read))
                .addMethod(
                        InspectGrpc.getLeasesMethod(),
                        paged(request -> limit(request.getLimit()), this::leases))
                .build();
    }

    /// Returns the handler of a method.
    ///
    /// @param check validates a request, and returns its limit on rows
    private <Q, A> ServerCallHandler<Q, A> paged(
            ToIntFunction<Q> check, BiFunction<InspectedView, Q, A> reader) {
        return ServerCalls.asyncUnaryCall((request, observer) -> {
            Reply<A> reply = new Reply<>(observer);
            int limit;
            try {
                limit = check.applyAsInt(request);
            } catch (StatusRuntimeException e) {
                reply.fail(e);
                return;
            }
            int keyspace = Tenant.current().keyspace();
            Caller caller = Credentials.current();
            boolean serializable = isSerializable(request);
            Supplier<A> page =
                    () -> {
                        PageBudget budget = new PageBudget(limit, new PageClock()::isLate);
                        try (ReadView view = group.store().view()) {
                            return reader.apply(
                                    new InspectedView(view, keyspace, caller, budget, serializable),
                                    request);
                        }
                    };
            Runnable read =
                    () -> {
                        if (reply.isWanted()) {
                            reply.guard(() -> reply.ok(page.get()));
                        } else {
                            reply.abandon();
                        }
                    };
            gate.awaitRead(
                    serializable,
                    /* repeatable= */ false,
                    () -> reply.guard(() -> scans.of(keyspace, reply.client()).execute(read)),
                    reply::fail);
        });
    }

    private static boolean isSerializable(Object request) {
        return switch (request) {
            case BrowseRequest browse -> browse.getSerializable();
            case SearchRequest search -> search.getSerializable();
            case HistoryRequest history -> history.getSerializable();
            case ChangesRequest changes -> changes.getSerializable();
            default -> false;
        };
    }

    private LeasesResponse leases(InspectedView page, LeasesRequest request) {
        return LeasesPage.read(page, request).toBuilder()
                .setTotal(group.store().leaseCount(page.keyspace()))
                .build();
    }

    private static int check(BrowseRequest request) {
        within("separator", request.getSeparator().size(), 0, 1, " bytes");
        checkRevisions(request.getRevision(), request.getFrom());
        return limit(request.getLimit());
    }

    private static int check(SearchRequest request) {
        int textBytesMin = request.getDeleted() ? 0 : 1;
        within("text", request.getText().size(), textBytesMin, TEXT_BYTES_MAX, " bytes");
        checkRevisions(request.getRevision(), request.getFrom());
        return limit(request.getLimit());
    }

    private static int check(UsageRequest request) {
        within("separator", request.getSeparator().size(), 0, 1, " bytes");
        within("depth", request.getDepth(), 0, DEPTH_MAX, "");
        checkRevisions(0, request.getFrom());
        return 0;
    }

    private static int check(HistoryRequest request) {
        if (request.getKey().isEmpty()) {
            throw invalid("the field key must not be empty");
        }
        checkRevisions(request.getRevision(), request.getFrom());
        return limit(request.getLimit());
    }

    private static int check(ChangesRequest request) {
        ChangeFilter filter = request.getFilter();
        within("filter.kind", filter.getKindValue(), 0, ChangedKey.Kind.DELETED_VALUE, "");
        within(
                "filter.excluded_prefixes",
                filter.getExcludedPrefixesCount(),
                0,
                EXCLUDED_PREFIXES_MAX,
                " prefixes");
        checkRevisions(
                Math.min(request.getFirstRevision(), request.getLastRevision()), request.getFrom());
        return limit(request.getLimit());
    }

    private static void checkRevisions(long revision, ScanPosition from) {
        if (revision < 0) {
            throw invalid("invalid value %d for revision: expected 0 or more".formatted(revision));
        }
        if (from.getSnapshot() < 0 || from.getRevision() < 0 || from.getSub() < 0) {
            throw invalid(
                    "the field from contains a negative number. Set it to the field next of the previous response.");
        }
    }

    private static int limit(int limit) {
        within("limit", limit, 0, PageBudget.ROWS_MAX, "");
        return limit;
    }

    private static void within(String field, int value, int min, int max, String unit) {
        if (value < min || value > max) {
            throw invalid(
                    "invalid value for %s: %d%s is not in the range %d to %d"
                            .formatted(field, value, unit, min, max));
        }
    }

    private static StatusRuntimeException invalid(String text) {
        return Status.INVALID_ARGUMENT.withDescription("lattice: " + text).asRuntimeException();
    }
}
