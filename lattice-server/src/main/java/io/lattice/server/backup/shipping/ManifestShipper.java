package io.lattice.server.backup.shipping;

import com.google.common.hash.Hashing;
import io.lattice.cp.document.ManifestDocuments;
import io.lattice.proto.store.BackupMark;
import io.lattice.server.backup.format.SavedManifest;
import io.lattice.server.backup.objects.ObjectStore;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Saves a control plane's manifest whenever it changes. Without it, a restore would know neither the
/// tenants' ids nor their identities. The leaders of all groups do this, and skip what is saved already.
/// One thread uses an instance.
final class ManifestShipper {

    private static final Logger LOG = LoggerFactory.getLogger(ManifestShipper.class);

    /// How many copies of its own a life keeps.
    private static final int COPIES_MAX = 10;

    private final Shipping shipping;
    private final Supplier<@Nullable ManifestDocuments> manifests;
    private String savedFingerprint = "";
    private long checkedNanos;
    private boolean failing;

    /// Creates the shipper.
    ///
    /// @param manifests returns the manifest, or null if no control plane confirms one
    ManifestShipper(Shipping shipping, Supplier<@Nullable ManifestDocuments> manifests) {
        this.shipping = shipping;
        this.manifests = manifests;
    }

    void poll() throws InterruptedException {
        ManifestDocuments manifest = manifests.get();
        String life = shipping.ownership().life();
        if (manifest == null || life.isEmpty() || shipping.ownership().isInDoubt()) {
            return;
        }
        try {
            save(manifest, life);
            failing = false;
        } catch (IOException e) {
            if (!failing) {
                LOG.warn(
                        "the control plane's manifest is not backed up, and is tried again: {}",
                        e.getMessage());
            }
            failing = true;
        }
    }

    /// Only the next poll counts a written copy as saved, because another leader may write at the same time.
    private void save(ManifestDocuments manifest, String life)
            throws IOException, InterruptedException {
        ObjectStore store = shipping.store();
        long now = System.nanoTime();
        String fingerprint =
                HexFormat.of()
                        .toHexDigits(
                                Hashing.sha256()
                                        .hashString(
                                                life + manifest.digest() + store.keyId(),
                                                StandardCharsets.UTF_8)
                                        .asLong());
        if (fingerprint.equals(savedFingerprint)
                && now - checkedNanos < shipping.schedule().upkeepNanos()) {
            return;
        }
        List<SavedManifest> all = SavedManifest.list(store);
        if (!all.isEmpty() && all.getLast().fingerprint().equals(fingerprint)) {
            savedFingerprint = fingerprint;
            checkedNanos = now;
            return;
        }
        shipping.ownership().require(BackupMark.getDefaultInstance(), now);
        SavedManifest.write(
                store,
                all.isEmpty() ? 1 : all.getLast().number() + 1,
                life,
                fingerprint,
                manifest.file());
        savedFingerprint = "";
        for (SavedManifest old :
                all.reversed().stream()
                        .filter(copy -> copy.life().equals(life))
                        .skip(COPIES_MAX - 1)
                        .toList()) {
            store.delete(old.path());
        }
    }
}
