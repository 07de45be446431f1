package io.lattice.server.backup.shipping;

import io.lattice.proto.store.BackupMark;
import io.lattice.server.admin.HostedTenant;
import io.lattice.server.backup.objects.ObjectStore;
import java.io.IOException;

/// Keeps a leader from writing to a backup that its folder or its keyring does not continue. One node
/// with a share that is not mounted, or with an outdated keyring, would otherwise make a backup that
/// looks healthy but is lost, unreadable or unencrypted.
///
/// @param location this node's `backup.to`
record Continuity(String location) {
    private static final String ACCEPT =
            "If the change is intended, run `lattice backup now --accept-change` to continue the backup with a new full snapshot.";

    /// Checks that this node may write the tenant's next object.
    void require(ObjectStore store, HostedTenant tenant) throws IOException {
        BackupMark mark = tenant.state().backup();
        if (Marks.acceptsChange(mark)) {
            return;
        }
        if (lacksFolder(store, tenant)) {
            throw new IOException(
                    "the leader cannot find the backup folder %s in %s. Check that this location is mounted and shared by all nodes. %s"
                            .formatted(Marks.timeline(tenant, mark), location, ACCEPT));
        }
        requireKey(store, mark.getBase().getKeyId());
    }

    /// Returns whether the folder is gone to which the tenant has written at this location.
    boolean lacksFolder(ObjectStore store, HostedTenant tenant) throws IOException {
        BackupMark mark = tenant.state().backup();
        return mark.getLocation().equals(location)
                && store.hasVanished(Marks.timeline(tenant, mark).toString());
    }

    /// Checks that this node encrypts with a key or with a later one, unless the id is empty.
    static void requireKey(ObjectStore store, String keyId) throws IOException {
        if (!keyId.isEmpty() && !store.hasKeyAsNewAs(keyId)) {
            String found =
                    store.keyId().isEmpty()
                            ? "no keyring"
                            : "an older or different keyring, whose active key is " + store.keyId();
            throw new IOException(
                    "the backup is encrypted with key %s, but the leader has %s. Give all nodes the current keyring. %s"
                            .formatted(keyId, found, ACCEPT));
        }
    }
}
