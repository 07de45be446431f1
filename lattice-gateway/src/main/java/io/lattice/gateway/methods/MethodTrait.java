package io.lattice.gateway.methods;

import io.grpc.MethodDescriptor;

/// A property of a client's method that decides how a call is checked, routed or counted.
/// [MethodTable] says which methods have it.
public enum MethodTrait {
    /// Its service checks the user's permissions against the state that serves the call.
    AUTHORIZES_ITSELF,

    /// It needs an authenticated user. A method that has neither this trait nor
    /// [#AUTHORIZES_ITSELF] needs the role root.
    ANY_USER,

    /// It concerns all tenants, so only an administrator may call it.
    CLUSTER_WIDE,

    /// A named administrator may call it for any tenant. Applications do not need it.
    MAINTAINS,

    /// It does the same for an administrator through every tenant.
    NO_TENANT,

    /// Administrators need it to repair a tenant, so a withheld copy still serves it, and no limit or
    /// block of their client refuses it.
    REPAIRS,

    /// The audit log has it only if reads are audited.
    AUDITED_AS_READ,

    /// It reads the tenant's state, and may be repeated in another group whatever it has done.
    REPEATABLE,

    /// It lasts until the client or a change of the keys ends it.
    LASTING,

    /// The client decides how long it takes, so the metrics leave its duration out.
    UNTIMED,

    /// It may store data, so a tenant above its storage quota is refused.
    STORES,

    /// It writes and returns no data of this member, so it passes the member's alarm CORRUPT.
    BLIND_WRITE,

    /// It changes keys or their history. An unknown outcome counts as a failed proposal.
    KEY_WRITE,

    /// The rate quota does not count it, because a refusal would cost the tenant its leases.
    FREE_CALL,

    /// The rate quota does not count its bytes, which would block the tenant for a long time.
    FREE_BYTES,

    /// It has a small allowance beside the rate quota, so that a throttled tenant can see why.
    DIAGNOSIS,

    /// It concerns the node that is asked, so a sick node does not relay it.
    LOCAL,

    /// A learner serves all its requests.
    ON_LEARNER;

    /// Returns whether the method with a full name has this trait. An unknown method has none.
    public boolean appliesTo(String method) {
        return MethodTable.traitsOf(method).contains(this);
    }

    /// Returns whether a method has this trait.
    public boolean appliesTo(MethodDescriptor<?, ?> method) {
        return appliesTo(method.getFullMethodName());
    }
}
