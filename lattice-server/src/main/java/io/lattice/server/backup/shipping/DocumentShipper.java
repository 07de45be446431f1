package io.lattice.server.backup.shipping;

import com.google.common.hash.Hashing;
import io.lattice.proto.store.BackupMark;
import io.lattice.server.backup.format.Owners;
import io.lattice.server.backup.format.SavedDocument;
import io.lattice.server.backup.objects.ObjectStore;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Saves one kind of [SavedDocument] whenever it changes. Several leaders may do this, and skip what is saved
/// already. One thread uses an instance.
final class DocumentShipper {

    private static final Logger LOG = LoggerFactory.getLogger(DocumentShipper.class);

    /// How many copies of its own a life keeps.
    private static final int COPIES_MAX = 10;

    private final Shipping shipping;
    private final SavedDocument.Kind kind;
    private String savedFingerprint = "";
    private long checkedNanos;
    private boolean failing;

    /// Writes a document as text.
    interface Content {
        String text() throws IOException;
    }

    DocumentShipper(Shipping shipping, SavedDocument.Kind kind) {
        this.shipping = shipping;
        this.kind = kind;
    }

    /// Saves the present version, unless it is saved already.
    ///
    /// @param digest identifies the content. It is empty for an empty document, which is saved only to replace another
    void offer(String digest, Content content) throws InterruptedException {
        String life = shipping.ownership().life();
        if (life.isEmpty() || shipping.ownership().isInDoubt()) {
            return;
        }
        try {
            save(digest, content, life);
            failing = false;
        } catch (IOException e) {
            if (!failing) {
                LOG.warn(
                        "could not back up the {}, and will try again: {} (if this persists, see LatticeBackupFailing in docs/troubleshooting.md)",
                        kind.word(),
                        e.getMessage());
            }
            failing = true;
        }
    }

    /// Only the next poll counts a written copy as saved, because another leader may write at the same time.
    private void save(String digest, Content content, String life)
            throws IOException, InterruptedException {
        ObjectStore store = shipping.store();
        long now = System.nanoTime();
        String fingerprint =
                HexFormat.of()
                        .toHexDigits(
                                Hashing.sha256()
                                        .hashString(
                                                life + digest + store.keyId(),
                                                StandardCharsets.UTF_8)
                                        .asLong());
        if (fingerprint.equals(savedFingerprint)
                && now - checkedNanos < shipping.schedule().upkeepNanos()) {
            return;
        }
        List<SavedDocument> all = SavedDocument.list(store, kind);
        if (all.isEmpty() ? digest.isEmpty() : all.getLast().fingerprint().equals(fingerprint)) {
            savedFingerprint = fingerprint;
            checkedNanos = now;
            return;
        }
        if (store.hasVanished(Owners.FOLDER)) {
            throw new IOException(
                    "the backup's folder is missing. Check that backup.to is mounted on this node.");
        }
        shipping.ownership().require(BackupMark.getDefaultInstance(), now);
        SavedDocument.write(
                store,
                kind,
                all.isEmpty() ? 1 : all.getLast().number() + 1,
                life,
                fingerprint,
                content.text());
        savedFingerprint = "";
        for (SavedDocument old :
                all.reversed().stream()
                        .filter(copy -> copy.life().equals(life))
                        .skip(COPIES_MAX - 1)
                        .toList()) {
            store.delete(old.path());
        }
    }
}
