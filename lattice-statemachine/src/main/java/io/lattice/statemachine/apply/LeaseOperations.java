package io.lattice.statemachine.apply;

import io.lattice.proto.command.LeaseRenew;
import io.lattice.proto.command.LeaseRenewed;
import io.lattice.proto.command.LeaseTick;
import io.lattice.proto.command.LeaseTicked;
import io.lattice.proto.etcdserverpb.LeaseGrantRequest;
import io.lattice.proto.etcdserverpb.LeaseGrantResponse;
import io.lattice.proto.etcdserverpb.LeaseRevokeRequest;
import io.lattice.proto.etcdserverpb.LeaseRevokeResponse;
import io.lattice.statemachine.lease.Lessor;
import io.lattice.statemachine.mvcc.EntryBatch;
import io.lattice.statemachine.txn.Outcome;
import io.lattice.statemachine.txn.Refusal;
import io.lattice.statemachine.txn.ResponseHeaders;
import org.jspecify.annotations.Nullable;

/// Applies the lease commands and builds their responses: grant, revoke, renew, and the tick that
/// advances the replicated lease clock. A tick is a command in which the leader reports elapsed
/// time. Applying it also revokes expired leases; see [Lessor]. Only the apply thread uses this
/// class.
final class LeaseOperations {
    private final Lessor lessor;
    private final ResponseHeaders headers;

    LeaseOperations(Lessor lessor, ResponseHeaders headers) {
        this.lessor = lessor;
        this.headers = headers;
    }

    /// Grants a lease.
    Outcome grant(EntryBatch batch, int keyspace, LeaseGrantRequest request) {
        if (request.getID() == 0) {
            // Lease 0 means no lease. The gateway always chooses an id, so no client sees this
            // refusal.
            return new Outcome.Refused(Refusal.LEASE_NOT_FOUND);
        }
        if (!lessor.grant(batch, keyspace, request.getID(), request.getTTL())) {
            return new Outcome.Refused(Refusal.LEASE_EXISTS);
        }
        long revision = batch.keyspace(keyspace).revision();
        LeaseGrantResponse response =
                LeaseGrantResponse.newBuilder()
                        .setHeader(headers.at(revision))
                        .setID(request.getID())
                        .setTTL(request.getTTL())
                        .build();
        return new Outcome.Applied(response, revision);
    }

    /// Revokes a lease and deletes its keys.
    Outcome revoke(EntryBatch batch, int keyspace, LeaseRevokeRequest request) {
        if (!lessor.revoke(batch, keyspace, request.getID())) {
            return new Outcome.Refused(Refusal.LEASE_NOT_FOUND);
        }
        long revision = batch.keyspace(keyspace).revision();
        LeaseRevokeResponse response =
                LeaseRevokeResponse.newBuilder().setHeader(headers.at(revision)).build();
        return new Outcome.Applied(response, revision);
    }

    /// Renews leases.
    @Nullable Outcome renew(
            EntryBatch batch, int keyspace, LeaseRenew request, boolean wantsOutcome) {
        LeaseRenewed.Builder renewed = wantsOutcome ? LeaseRenewed.newBuilder() : null;
        for (int i = 0; i < request.getIdsCount(); i++) {
            long ttl = lessor.renew(batch, keyspace, request.getIds(i));
            if (renewed != null) {
                renewed.addTtls(ttl);
            }
        }
        return renewed == null
                ? null
                : new Outcome.Applied(renewed.build(), batch.keyspace(keyspace).revision());
    }

    /// Advances the lease clock and revokes expired leases.
    Outcome tick(EntryBatch batch, LeaseTick tick, long term) {
        LeaseTicked.Builder ticked = LeaseTicked.newBuilder();
        if (lessor.tick(batch, tick, term)) {
            ticked.setCounted(true)
                    .setMore(lessor.hasExpired(batch.leaseClock()))
                    .setCalm(lessor.isCalm(batch.leaseClock()));
        }
        ticked.setSweeping(!batch.sweeps().isEmpty());
        return new Outcome.Applied(ticked.build(), 0);
    }
}
