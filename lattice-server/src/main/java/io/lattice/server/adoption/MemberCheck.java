package io.lattice.server.adoption;

import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.MetadataUtils;
import io.lattice.proto.etcdserverpb.DowngradeRequest;
import io.lattice.proto.etcdserverpb.MaintenanceGrpc;
import io.lattice.proto.etcdserverpb.StatusResponse;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReference;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// Finds out whether a connection leads to one member of an etcd that can be followed. Its calls change nothing, and
/// harm no release of etcd.
record MemberCheck(SourceMember member) {
    private static final Pattern SUPPORTED = Pattern.compile("3\\.([5-9]|\\d\\d)\\..*");
    private static final String VERSION_ADVICE =
            "Lattice can only follow a cluster whose members all run etcd 3.5 or later. Move an older one by an in-place migration, a snapshot or `lattice migrate`. See docs/move-from-etcd.md.";

    /// Proxies add these headers to a response. etcd's gRPC responses have none of them.
    private static final List<String> ADDED_HEADERS = List.of("server", "via", "date");

    /// etcd's own `grpc-proxy` ignores the requested ID of a watch, and counts from 0.
    private static final long WATCH_ID = 7;

    /// Other clients' calls take turns with these reads, so a few of them may well reach the same member.
    private static final int READS = 12;

    /// Connects, logs in, and returns the status of a working voter, which may be behind a proxy.
    StatusResponse requireVoter() throws SourceException {
        member.logIn();
        StatusResponse status = member.status();
        Matcher version = SUPPORTED.matcher(status.getVersion());
        require(
                status.getHeader().getClusterId() != 0,
                "the server reports no cluster ID, so it is not etcd. It may be kine. Lattice can only follow etcd 3.5 or later.");
        require(
                version.matches(),
                "this member runs etcd %s. %s".formatted(status.getVersion(), VERSION_ADVICE));
        require(
                !status.getIsLearner(),
                "this member is a learner, which Lattice cannot follow. Leave it out of the endpoints.");
        if (status.getLeader() == 0) {
            throw Status.UNAVAILABLE
                    .withDescription(member.endpoint() + ": the member has no leader")
                    .asRuntimeException();
        }
        requireClusterVersion(Integer.parseInt(version.group(1)));
        return status;
    }

    /// A member of 3.4 crashes when it applies `AuthStatus`. Over gRPC, only the validation of a downgrade reveals the
    /// version of the whole cluster. Lattice refuses that call in its own words.
    private void requireClusterVersion(int minor) throws SourceException {
        DowngradeRequest.Builder request =
                DowngradeRequest.newBuilder()
                        .setAction(DowngradeRequest.DowngradeAction.VALIDATE)
                        .setVersion("3." + (minor - 1));
        try {
            var _ = member.call(MaintenanceGrpc.getDowngradeMethod(), request.build());
        } catch (StatusRuntimeException e) {
            String text = SourceException.describe(e);
            require(
                    e.getStatus().getCode() != Status.Code.FAILED_PRECONDITION
                            || text.contains("etcdserver: "),
                    "this is a Lattice node. Pass the endpoints of the etcd cluster.");
            if (!text.contains("downgrade")) {
                throw e;
            }
            // A later release joins no cluster with a member of 3.4.
            require(
                    minor > 5,
                    "the cluster version is below 3.5, as during an unfinished upgrade. "
                            + VERSION_ADVICE);
        }
    }

    /// An HTTP/2 proxy can send each call to another server, so no proof would hold for the next call.
    void requireNoProxy() throws SourceException, InterruptedException {
        AtomicReference<Metadata> headers = new AtomicReference<>();
        Set<Long> ids = new HashSet<>();
        var capture = MetadataUtils.newCaptureMetadataInterceptor(headers, new AtomicReference<>());
        for (int i = 0; i < READS; i++) {
            ids.add(member.readWith(capture).getMemberId());
        }
        Set<String> names = Objects.requireNonNull(headers.get()).keys();
        for (String name : ADDED_HEADERS) {
            require(!names.contains(name), proxy("adds the header `%s`".formatted(name)));
        }
        require(ids.size() == 1, proxy("spreads one connection's calls over several members"));
        require(
                member.createdWatchId(WATCH_ID) == WATCH_ID,
                proxy("renumbers watches, as `etcd grpc-proxy` does"));
    }

    private static String proxy(String evidence) {
        return "this endpoint is an HTTP/2 proxy: it %s. Pass the addresses of etcd's members, or of a TCP proxy."
                .formatted(evidence);
    }

    private void require(boolean condition, String problem) throws SourceException {
        if (!condition) {
            throw new SourceException(member.endpoint() + ": " + problem);
        }
    }
}
