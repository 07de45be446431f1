package io.lattice.gateway.maintenance;

import io.grpc.Status;
import io.lattice.proto.etcdserverpb.DowngradeRequest;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// Decides the response to etcd's `Downgrade` request, which Lattice does not support. Invalid
/// requests get etcd's errors. A valid request is refused too, because a downgrade prepares the
/// data for an older etcd and Lattice has no etcd data. There is therefore never a downgrade to
/// cancel, and a cancel request succeeds, as in etcd.
final class Downgrades {
    /// The cluster version that etcd reports.
    static final String CLUSTER_VERSION = "3.7";

    /// The major version of 3.6, the only version to which etcd 3.7 can downgrade.
    private static final String MAJOR = "3";

    private static final String MINOR = "6";

    /// A semantic version; the patch may be left out.
    private static final Pattern VERSION =
            Pattern.compile(
                    "0*(\\d{1,18})\\.0*(\\d{1,18})"
                            + "(?:\\.\\d{1,18}(?:-[0-9A-Za-z.-]+)?(?:\\+[0-9A-Za-z.-]+)?)?");

    private Downgrades() {}

    /// Returns the status with which to refuse a request, or null if the request succeeds.
    static @Nullable Status refusal(DowngradeRequest request) {
        return switch (request.getAction()) {
            case VALIDATE, ENABLE -> refusal(request.getVersion());
            case CANCEL -> null;
            case UNRECOGNIZED -> Status.UNKNOWN.withDescription("etcdserver: unknown method");
        };
    }

    private static Status refusal(String target) {
        Matcher version = VERSION.matcher(target);
        if (!version.matches()) {
            return Status.INVALID_ARGUMENT.withDescription(
                    "etcdserver: wrong downgrade target version format");
        }
        if (!version.group(1).equals(MAJOR) || !version.group(2).equals(MINOR)) {
            return Status.INVALID_ARGUMENT.withDescription(
                    "etcdserver: invalid downgrade target version");
        }
        // `lattice adopt` of 0.5.0 recognizes a Lattice cluster by the first four words.
        return Status.FAILED_PRECONDITION.withDescription(
                "lattice: this is no etcd server, so it cannot be downgraded. To move to etcd, restore the file of `etcdctl snapshot save` there.");
    }
}
