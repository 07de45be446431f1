package io.lattice.server.adoption;

import com.google.common.base.Ascii;
import io.grpc.StatusRuntimeException;
import io.lattice.gateway.audit.Sentences;
import io.lattice.gateway.audit.VisibleText;
import io.lattice.server.backup.objects.FileFailures;
import java.io.IOException;
import java.nio.file.FileSystemException;
import java.util.Objects;

/// Says why a source cannot be followed, and whether trying again can help.
final class SourceException extends IOException {
    private static final long serialVersionUID = 1L;

    /// The limit on a text that etcd has contributed to.
    private static final int TEXT_CHARS_MAX = 600;

    /// What ends a failure.
    enum Remedy {
        /// The cause may pass by itself.
        RETRY,
        /// A watch would fail in the same way, so the copy needs a snapshot.
        SNAPSHOT,
        /// A limit of Lattice must be raised. Until then, each attempt would burden etcd in vain.
        CONFIGURE,
        /// etcd's history no longer continues the copy.
        NONE
    }

    private final Remedy remedy;

    SourceException(String message) {
        this(Remedy.RETRY, message);
    }

    SourceException(Remedy remedy, String message) {
        super(message);
        this.remedy = remedy;
    }

    static SourceException restored(String evidence) {
        return new SourceException(Remedy.NONE, "etcd was restored or has lost data: " + evidence);
    }

    static SourceException overQuota(String tenant) {
        return new SourceException(
                "the copy of etcd exceeds the storage quota of tenant %s. To resume replication, raise the quota with `lattice tenant set NAME --stored-bytes SIZE`, and run `lattice tenant disarm NAME`."
                        .formatted(tenant));
    }

    static Remedy remedyOf(Exception failure) {
        return failure instanceof SourceException known ? known.remedy : Remedy.RETRY;
    }

    /// Returns a failure as one bounded line without a final full stop, so that other messages can embed it.
    static String describe(Exception failure) {
        String text =
                switch (failure) {
                    case StatusRuntimeException e -> String.valueOf(e.getStatus().getDescription());
                    case FileSystemException e -> e.getFile() + ": " + FileFailures.reason(e);
                    default ->
                            Objects.requireNonNullElseGet(failure.getMessage(), failure::toString);
                };
        return line(Sentences.clause(text));
    }

    /// Ends a message of several sentences with a full stop, which an embedded failure lacks.
    static String punctuated(String text) {
        return text.contains(". ") && !text.endsWith(".") ? text + "." : text;
    }

    static String line(String text) {
        return VisibleText.line(Ascii.truncate(text, TEXT_CHARS_MAX, "..."));
    }
}
