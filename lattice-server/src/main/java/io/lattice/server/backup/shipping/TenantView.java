package io.lattice.server.backup.shipping;

import io.lattice.proto.store.BackupMark;
import io.lattice.server.admin.HostedTenant;
import io.lattice.server.backup.format.Link;
import io.lattice.server.backup.format.ObjectName;
import io.lattice.server.backup.format.Provenance;
import io.lattice.server.backup.format.Segments;
import io.lattice.server.backup.format.TimelineId;
import io.lattice.server.backup.objects.ObjectStore;
import io.lattice.statemachine.apply.StateStore;
import io.lattice.statemachine.auth.AuthState;
import io.lattice.statemachine.keyspace.FeatureLevel;
import io.lattice.statemachine.keyspace.Keyspace;
import io.lattice.statemachine.mvcc.ReadView;
import io.lattice.statemachine.transfer.HistoryExport;
import java.io.IOException;
import java.util.concurrent.CancellationException;

/// One state of a tenant, from which a segment and perhaps a base are written.
///
/// @param store the store that the view belongs to; it cannot be replaced until the view is closed
record TenantView(HostedTenant tenant, StateStore store, ReadView view) implements AutoCloseable {

    /// Takes a view of the latest state.
    ///
    /// @throws CancellationException if only a part of a followed etcd's newest revision has arrived
    static TenantView of(HostedTenant tenant) {
        StateStore store = tenant.group().store();
        TenantView taken = new TenantView(tenant, store, store.view());
        if (taken.state().isIncomplete()) {
            taken.close();
            throw new CancellationException("the newest revision is incomplete");
        }
        return taken;
    }

    /// Returns a second reference to the same state, which has to be closed too.
    TenantView share() {
        if (!view.tryAcquire()) {
            throw new IllegalStateException("the view is closed");
        }
        return this;
    }

    Keyspace state() {
        return view.keyspaces().get(tenant.tenant().keyspace());
    }

    TimelineId timeline() {
        return new TimelineId(tenant.tenant().name(), state().backup().getTimeline());
    }

    Provenance provenance(String life) {
        return new Provenance(
                tenant.tenant().group(),
                life,
                state().residence().getTenantId(),
                isFollowing() ? state().residence().getAdoption().getSource() : "");
    }

    /// Returns whether the objects of this state say that the tenant follows an etcd.
    boolean isFollowing() {
        return state().isAdopting() && view.featureLevel() >= FeatureLevel.SAVED_ADOPTIONS;
    }

    /// Stores the changes after the mark as a segment.
    Segments.Written writeSegment(ObjectStore location, ObjectName.Segment name, String life)
            throws IOException {
        Keyspace state = state();
        BackupMark mark = state.backup();
        return Segments.write(
                location,
                timeline(),
                name,
                provenance(life),
                new Link(mark.getName(), mark.getHash()),
                mark.getSetbacksList(),
                sink -> {
                    HistoryExport export =
                            new HistoryExport(
                                    view,
                                    state.id(),
                                    record -> {
                                        check();
                                        sink.accept(record);
                                    });
                    export.changes(name.first());
                    export.end(state.auth() != AuthState.EMPTY && state.hasUnsavedUsers());
                });
    }

    /// Checks that the view may stay open.
    ///
    /// @throws CancellationException if the node stops, or its store is being replaced
    void check() {
        if (Thread.currentThread().isInterrupted() || !tenant.group().isCurrent(store)) {
            throw new CancellationException("the store is closing");
        }
    }

    @Override
    public void close() {
        view.close();
    }
}
