package io.lattice.server.backup.shipping;

import com.google.common.hash.Hashing;
import com.google.protobuf.util.JsonFormat;
import io.lattice.cp.document.ManifestDocuments;
import io.lattice.proto.peer.NameRecords;
import io.lattice.server.backup.format.SavedDocument;
import org.jspecify.annotations.Nullable;

/// Saves what the nodes know about the tenants' owners outside their Raft groups. One thread uses an instance.
final class ClusterDocuments {
    private final DocumentShipper manifestShipper;
    private final DocumentShipper namesShipper;

    ClusterDocuments(Shipping shipping) {
        this.manifestShipper = new DocumentShipper(shipping, SavedDocument.Kind.MANIFEST);
        this.namesShipper = new DocumentShipper(shipping, SavedDocument.Kind.NAMES);
    }

    /// Saves the documents that have changed. One that is null is not this node's to save.
    void offer(@Nullable ManifestDocuments manifest, @Nullable NameRecords names)
            throws InterruptedException {
        if (manifest != null) {
            manifestShipper.offer(manifest.digest(), manifest::file);
        }
        if (names != null) {
            byte[] bytes = names.toByteArray();
            namesShipper.offer(
                    bytes.length == 0 ? "" : Hashing.sha256().hashBytes(bytes).toString(),
                    () -> JsonFormat.printer().print(names));
        }
    }
}
