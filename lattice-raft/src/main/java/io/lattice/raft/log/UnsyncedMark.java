package io.lattice.raft.log;

import io.lattice.statemachine.storage.FileTrees;
import io.lattice.statemachine.storage.HeldDirectory;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// A marker file next to the Raft log which records that this node acknowledges entries before it
/// has fsynced them, as the `ASYNC` durability mode allows ([DelayedSync]). The file contains the
/// id of the machine's current boot.
///
/// Unsynced data survives a process crash, but not a power loss. So a log whose marker is from
/// another boot may lack entries that this node has acknowledged. A clean shutdown removes the
/// marker.
///
/// Thread-safe. Methods may block on the disk.
public final class UnsyncedMark {
    private static final Logger LOG = LoggerFactory.getLogger(UnsyncedMark.class);
    private static final String NAME = "unsynced";

    private final Path file;
    private final String boot;

    /// Whether entries are acknowledged before they are fsynced.
    private volatile boolean noted;

    private volatile boolean lacking;
    private boolean spoilt; // guarded by this

    private UnsyncedMark(Path file, String boot, boolean lacking) {
        this.file = file;
        this.boot = boot;
        this.lacking = lacking;
    }

    /// Reads the marker that the previous process left. The log must have been
    /// [repaired and fsynced][LogRepair] first.
    ///
    /// @param boot the id of the machine's current boot
    public static UnsyncedMark open(Path logFolder, String boot) throws IOException {
        Path file = logFolder.resolve(NAME);
        byte[] found = FileTrees.read(file);
        if (found == null) {
            return new UnsyncedMark(file, boot, false);
        }
        // A damaged marker counts as one from another boot, which is the safe side.
        boolean lacking = !new String(found, StandardCharsets.UTF_8).equals(boot);
        UnsyncedMark mark = new UnsyncedMark(file, boot, lacking);
        if (!mark.lacking) {
            mark.delete();
        }
        return mark;
    }

    /// Returns whether the log may lack entries that this node has acknowledged.
    public boolean isLacking() {
        return lacking;
    }

    /// Ensures that the marker is on disk. Call it before an unsynced entry is acknowledged.
    public void note() throws IOException {
        if (!noted) {
            synchronized (this) {
                if (!lacking && !spoilt) {
                    write(boot);
                }
                noted = true;
            }
        }
    }

    /// Records that the log no longer lacks any entries.
    public synchronized void recovered() throws IOException {
        if (lacking && !spoilt) {
            if (noted) {
                write(boot);
            } else {
                delete();
            }
            lacking = false;
        }
    }

    /// Records that all acknowledged entries are fsynced. Must not be called while another entry is
    /// being acknowledged.
    public void clear() throws IOException {
        if (noted) {
            synchronized (this) {
                if (!lacking && !spoilt) {
                    delete();
                }
                noted = false;
            }
        }
    }

    /// Records that an fsync has failed, so that acknowledged entries may be lost even without a
    /// reboot. The process is about to end.
    public synchronized void spoil() {
        spoilt = true;
        try {
            Files.writeString(file, "a sync has failed");
        } catch (IOException e) {
            LOG.error(
                    "cannot record the failed fsync in {}. Writes that this node has acknowledged may be missing from its disk."
                            + " Before you start it again, see \"A disk that fails or hangs\" in"
                            + " docs/troubleshooting.md.",
                    file,
                    e);
        }
    }

    private void write(String content) throws IOException {
        HeldDirectory.beforeWrite(file);
        Files.writeString(file, content);
        FileTrees.sync(file);
        FileTrees.sync(file.resolveSibling(""));
    }

    private void delete() throws IOException {
        HeldDirectory.beforeWrite(file);
        Files.deleteIfExists(file);
        FileTrees.sync(file.resolveSibling(""));
    }
}
