package io.lattice.statemachine.txn;

/// The errors with which a read or a write can be rejected. Each has a gRPC status code and a
/// message. These are exactly etcd's wherever etcd has the error, because clients match on the
/// text. The sources are etcd's `api/v3rpc/rpctypes/error.go` and, for streams,
/// `server/etcdserver/api/v3rpc/key.go`.
public enum Refusal {
    /// No key was given.
    EMPTY_KEY(Code.INVALID_ARGUMENT, "etcdserver: key is not provided"),
    /// A put has `ignore_value` or `ignore_lease` for a missing key, or an operation of a
    /// transaction is empty.
    KEY_NOT_FOUND(Code.INVALID_ARGUMENT, "etcdserver: key not found"),
    /// A put has both `ignore_value` and a value.
    VALUE_PROVIDED(Code.INVALID_ARGUMENT, "etcdserver: value is provided"),
    /// A put has both `ignore_lease` and a lease.
    LEASE_PROVIDED(Code.INVALID_ARGUMENT, "etcdserver: lease is provided"),
    /// A transaction with more operations than allowed.
    TOO_MANY_OPS(Code.INVALID_ARGUMENT, "etcdserver: too many operations in txn request"),
    /// A transaction that puts a key twice, or puts and deletes it.
    DUPLICATE_KEY(Code.INVALID_ARGUMENT, "etcdserver: duplicate key given in txn request"),
    /// An unknown sort order or target.
    INVALID_SORT_OPTION(Code.INVALID_ARGUMENT, "etcdserver: invalid sort option"),
    /// The encoded request is larger than allowed.
    REQUEST_TOO_LARGE(Code.INVALID_ARGUMENT, "etcdserver: request is too large"),
    /// A revision below the compact revision, or a compaction at or below it.
    COMPACTED(Code.OUT_OF_RANGE, "etcdserver: mvcc: required revision has been compacted"),
    /// A revision above the newest one.
    FUTURE_REVISION(Code.OUT_OF_RANGE, "etcdserver: mvcc: required revision is a future revision"),
    /// A put with a lease that does not exist.
    LEASE_NOT_FOUND(Code.NOT_FOUND, "etcdserver: requested lease not found"),
    /// A grant with the id of a lease that exists.
    LEASE_EXISTS(Code.FAILED_PRECONDITION, "etcdserver: lease already exists"),
    /// A grant with a TTL above 9,000,000,000 s.
    LEASE_TTL_TOO_LARGE(Code.OUT_OF_RANGE, "etcdserver: too large lease TTL"),
    /// A write would store more data while the tenant's NOSPACE alarm is active.
    NO_SPACE(Code.RESOURCE_EXHAUSTED, "etcdserver: mvcc: database space exceeded"),
    /// A write arrived while the tenant's CORRUPT alarm is active.
    CORRUPT(Code.DATA_LOSS, "etcdserver: corrupt cluster"),
    /// Raising an alarm would exceed the limit on stored alarms.
    TOO_MANY_REQUESTS(Code.RESOURCE_EXHAUSTED, "etcdserver: too many requests"),
    /// A command took effect, but the data for its large response has since been compacted.
    ANSWER_LOST(
            Code.RESOURCE_EXHAUSTED,
            "lattice: the request was applied, but its response cannot be returned, because the data for it has been compacted. Do not repeat it. Read the keys again instead."),
    /// The tenant is being imported.
    ARRIVING(
            Code.UNAVAILABLE,
            "lattice: the tenant is being restored or is a standby: it serves no clients yet. Wait until the restore ends or the standby is promoted."),
    /// The tenant is a copy of a running etcd, and the call is not one that it relays.
    ADOPTING(
            Code.FAILED_PRECONDITION,
            "lattice: the tenant is a copy of a running etcd: it does not relay this call, or has stopped following; see `lattice adopt status`"),
    /// A call was held for too long, or the copy follows etcd no more. The request has left no trace.
    NOT_RELAYED(
            Code.UNAVAILABLE,
            "lattice: the tenant cannot relay calls to its etcd at present; see `lattice adopt status`"),
    /// The node is not configured to relay the writes of the copy's clients.
    READ_ONLY_COPY(
            Code.FAILED_PRECONDITION,
            "lattice: the tenant is a read-only copy of a running etcd; relay_writes in the source's section lets its clients write to that etcd"),
    /// The tenant's adoption was cancelled.
    COPY_CANCELLED(
            Code.FAILED_PRECONDITION,
            "lattice: the tenant's copy of etcd was deleted, so point its clients back to etcd; `lattice adopt finish` opens the empty tenant"),
    /// The copy of a running etcd is not at a state that etcd has had.
    COPY_INCOMPLETE(
            Code.UNAVAILABLE,
            "lattice: the tenant's copy of etcd is not complete; see `lattice adopt status`"),
    /// The group does not apply the tenant's commands, or does not have the tenant. The request has
    /// left no trace, so it may be sent again.
    FENCED(
            Code.UNAVAILABLE,
            "lattice: the tenant is moving to another group, or has left this one"),

    /// A step of creating, moving or erasing a tenant does not fit the tenant's residence.
    STALE_STEP(
            Code.ABORTED,
            "lattice: the request is outdated, because the tenant was created, moved or erased in the meantime. Check it with `lattice tenant show`, and run the command again."),

    /// An import was to begin in a tenant that has data.
    NOT_EMPTY(
            Code.FAILED_PRECONDITION,
            "lattice: the tenant has or had data. Use a tenant that was never used: deleting its keys is not enough."),
    /// A step of an import is for a tenant that is not being imported.
    NOT_ARRIVING(
            Code.FAILED_PRECONDITION,
            "lattice: the tenant already serves clients. Data can only be imported into a standby or an unfinished restore."),
    /// An import does not continue where the last one ended.
    IMPORT_CONFLICT(Code.FAILED_PRECONDITION, "lattice: another import into the tenant is running"),
    /// An import has records that are out of order or that no store can hold.
    BAD_IMPORT(
            Code.INVALID_ARGUMENT,
            "lattice: the import is out of order or malformed. Check its source with `lattice backup verify` or `lattice snapshot status`, or choose a smaller --bump-revision."),
    /// A tenant was to be opened in the middle of an import.
    IMPORT_INCOMPLETE(
            Code.FAILED_PRECONDITION,
            "lattice: the tenant's copy is incomplete: let the restore or the standby continue first"),
    /// A backup mark does not follow the stored one, or its hold comes too late.
    STALE_BACKUP_MARK(
            Code.UNAVAILABLE,
            "lattice: the state of the backup changed meanwhile, so nothing was done. Try again."),
    /// A member with that id already exists.
    MEMBER_EXISTS(Code.FAILED_PRECONDITION, "etcdserver: member ID already exist"),
    /// No member with that id.
    MEMBER_NOT_FOUND(Code.NOT_FOUND, "etcdserver: member not found"),
    /// Another member already has that peer URL.
    PEER_URL_EXISTS(Code.FAILED_PRECONDITION, "etcdserver: Peer URLs already exists"),
    /// The peer URLs are invalid.
    BAD_MEMBER_URLS(Code.INVALID_ARGUMENT, "etcdserver: given member URLs are invalid"),
    /// Adding the learner would exceed the limit on learners.
    TOO_MANY_LEARNERS(Code.FAILED_PRECONDITION, "etcdserver: too many learner members in cluster"),
    /// The member to promote is already a voter.
    MEMBER_NOT_LEARNER(Code.FAILED_PRECONDITION, "etcdserver: can only promote a learner member"),
    /// The learner to promote is too far behind the leader's log.
    LEARNER_NOT_READY(
            Code.FAILED_PRECONDITION,
            "etcdserver: can only promote a learner member which is in sync with leader"),
    /// After the membership change, the started voters would not form a quorum.
    NOT_ENOUGH_STARTED_MEMBERS(
            Code.UNKNOWN, "etcdserver: re-configuration failed due to not enough started members"),
    /// A membership change was requested while too few members are reachable.
    UNHEALTHY_CLUSTER(Code.UNAVAILABLE, "etcdserver: unhealthy cluster"),
    /// A call that a learner doesn't serve.
    NOT_FOR_LEARNER(Code.FAILED_PRECONDITION, "etcdserver: rpc not supported for learner"),
    /// The request has no credentials, or a user name is empty.
    USER_EMPTY(Code.INVALID_ARGUMENT, "etcdserver: user name is empty"),
    /// A token that is unknown, expired or malformed.
    INVALID_TOKEN(Code.UNAUTHENTICATED, "etcdserver: invalid auth token"),
    /// Users or roles have changed since the request was authenticated.
    OLD_AUTH_REVISION(Code.INVALID_ARGUMENT, "etcdserver: revision of auth store is old"),
    /// The user's roles don't allow it.
    PERMISSION_DENIED(Code.PERMISSION_DENIED, "etcdserver: permission denied"),
    /// An Authenticate request arrived while authentication is disabled.
    AUTH_NOT_ENABLED(Code.FAILED_PRECONDITION, "etcdserver: authentication is not enabled"),
    /// A login with a wrong name or password.
    AUTH_FAILED(
            Code.INVALID_ARGUMENT,
            "etcdserver: authentication failed, invalid user ID or password"),
    /// Authentication cannot be enabled, because there is no root user to manage users and roles.
    NO_ROOT_USER(Code.FAILED_PRECONDITION, "etcdserver: root user does not exist"),
    /// Authentication cannot be enabled, because the root user lacks the root role.
    NO_ROOT_ROLE(Code.FAILED_PRECONDITION, "etcdserver: root user does not have root role"),
    /// The change would leave no user able to manage users, or a permission's key range is empty.
    INVALID_AUTH_MANAGEMENT(Code.INVALID_ARGUMENT, "etcdserver: invalid auth management"),
    /// A new user with the name of one that exists.
    USER_EXISTS(Code.FAILED_PRECONDITION, "etcdserver: user name already exists"),
    /// There is no such user.
    USER_NOT_FOUND(Code.FAILED_PRECONDITION, "etcdserver: user name not found"),
    /// A role without a name.
    ROLE_EMPTY(Code.INVALID_ARGUMENT, "etcdserver: role name is empty"),
    /// A new role with the name of one that exists.
    ROLE_EXISTS(Code.FAILED_PRECONDITION, "etcdserver: role name already exists"),
    /// There is no such role.
    ROLE_NOT_FOUND(Code.FAILED_PRECONDITION, "etcdserver: role name not found"),
    /// The role to revoke is not granted to the user.
    ROLE_NOT_GRANTED(Code.FAILED_PRECONDITION, "etcdserver: role is not granted to the user"),
    /// A request to grant a permission to a role contains no permission.
    PERMISSION_NOT_GIVEN(Code.INVALID_ARGUMENT, "etcdserver: permission not given"),
    /// The permission to revoke is not granted to the role.
    PERMISSION_NOT_GRANTED(
            Code.FAILED_PRECONDITION, "etcdserver: permission is not granted to the role"),
    /// RangeStream with a sort.
    STREAM_SORT_UNSUPPORTED(Code.UNIMPLEMENTED, "RangeStream does not support custom sort orders"),
    /// RangeStream with revision filters.
    STREAM_FILTER_UNSUPPORTED(Code.UNIMPLEMENTED, "RangeStream does not support revision filters");

    /// The canonical gRPC codes in use; this module does not depend on gRPC.
    private static final class Code {
        private static final int UNKNOWN = 2;
        private static final int INVALID_ARGUMENT = 3;
        private static final int NOT_FOUND = 5;
        private static final int PERMISSION_DENIED = 7;
        private static final int RESOURCE_EXHAUSTED = 8;
        private static final int FAILED_PRECONDITION = 9;
        private static final int ABORTED = 10;
        private static final int OUT_OF_RANGE = 11;
        private static final int UNIMPLEMENTED = 12;
        private static final int UNAVAILABLE = 14;
        private static final int DATA_LOSS = 15;
        private static final int UNAUTHENTICATED = 16;

        private Code() {}
    }

    private final int grpcCode;
    private final String text;

    Refusal(int grpcCode, String text) {
        this.grpcCode = grpcCode;
        this.text = text;
    }

    /// Returns the canonical gRPC status code.
    public int grpcCode() {
        return grpcCode;
    }

    /// Returns the status description, exactly as etcd's clients expect it.
    public String text() {
        return text;
    }
}
