package io.lattice.cli.console;

import com.google.protobuf.ByteString;
import io.lattice.cli.client.EtcdClient;
import io.lattice.cli.inspect.value.Secrets;
import io.lattice.cli.inspect.value.ValueText;
import io.lattice.proto.console.EditPreview;
import io.lattice.proto.console.KeyEdit;
import io.lattice.proto.console.PreviewQuery;
import io.lattice.proto.console.VersionsQuery;
import io.lattice.proto.etcdserverpb.LeaseTimeToLiveRequest;
import io.lattice.proto.etcdserverpb.RangeRequest;
import io.lattice.proto.etcdserverpb.RangeResponse;
import io.lattice.proto.inspect.KeyVersion;
import io.lattice.proto.mvccpb.KeyValue;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Says what writing a value would do to a key as it is now. All reads are linearizable.
final class EditPreviews {
    private EditPreviews() {}

    static EditPreview of(EtcdClient cluster, PreviewQuery query)
            throws IOException, InterruptedException {
        KeyEdit edit = query.getEdit();
        ByteString key = edit.getKey();
        ByteString value = valueOf(cluster, edit);
        KeyValue current = read(cluster, key, 0);
        EditPreview.Builder preview = EditPreview.newBuilder();
        if (current != null) {
            preview.setRevision(current.getModRevision())
                    .setLease(current.getLease())
                    .setUnchanged(current.getValue().equals(value));
        } else if (edit.getLease() != 0 && isAlive(cluster, edit.getLease())) {
            preview.setLease(edit.getLease());
        }
        // A value that the user has typed is no secret to them.
        boolean secret =
                (current != null && Secrets.isSecret(key, current.getValue()))
                        || (!edit.hasValue() && Secrets.isSecret(key, value));
        if (secret && !query.getReveal()) {
            return preview.clearUnchanged().setHidden(true).build();
        }
        if (current != null) {
            // The editor shows managedFields, so the user may have changed them.
            List<String> diff = ValueText.diff(current.getValue(), value, edit.hasValue());
            return preview.addAllDiff(diff).build();
        }
        VersionsQuery shown = VersionsQuery.newBuilder().setKey(key).setReveal(true).build();
        KeyVersion created =
                KeyVersion.newBuilder().setKv(KeyValue.newBuilder().setValue(value)).build();
        return preview.setCreated(ValueText.of(shown, created)).build();
    }

    /// Returns the value that an edit writes. An old version does not pass through the page, so a
    /// secret can be restored without being shown.
    static ByteString valueOf(EtcdClient cluster, KeyEdit edit)
            throws IOException, InterruptedException {
        if (edit.hasValue()) {
            return edit.getValue();
        }
        long revision = edit.getRestoreRevision();
        KeyValue old = revision > 0 ? read(cluster, edit.getKey(), revision) : null;
        if (old == null) {
            throw CallRefusedException.bad(
                    "cannot restore the value of revision %d: the key did not exist at that revision"
                            .formatted(revision),
                    null);
        }
        return old.getValue();
    }

    private static @Nullable KeyValue read(EtcdClient cluster, ByteString key, long revision)
            throws IOException, InterruptedException {
        RangeResponse found =
                cluster.range(RangeRequest.newBuilder().setKey(key).setRevision(revision));
        return found.getKvsCount() == 0 ? null : found.getKvs(0);
    }

    private static boolean isAlive(EtcdClient cluster, long lease)
            throws IOException, InterruptedException {
        LeaseTimeToLiveRequest request = LeaseTimeToLiveRequest.newBuilder().setID(lease).build();
        return cluster.lease(leases -> leases.leaseTimeToLive(request)).getTTL() >= 0;
    }
}
