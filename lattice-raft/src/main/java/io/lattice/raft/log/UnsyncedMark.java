package io.lattice.raft.log;

import io.lattice.statemachine.storage.FileTrees;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Notes beside a log that this node confirms entries before it has synced them, and since which boot of the machine. What was written
/// survives the process, but not a loss of power: a log with the mark of another boot may lack entries that this node has
/// confirmed. An orderly stop removes the mark.
///
/// Thread-safe; waits for the disk.
public final class UnsyncedMark {
    private static final Logger LOG = LoggerFactory.getLogger(UnsyncedMark.class);
    private static final String NAME = "unsynced";

    private final Path file;
    private final String boot;

    /// Whether entries are confirmed before they are synced.
    private volatile boolean noted;

    private volatile boolean lacking;
    private boolean spoilt; // guarded by this

    private UnsyncedMark(Path file, String boot, boolean lacking) {
        this.file = file;
        this.boot = boot;
        this.lacking = lacking;
    }

    /// Reads what the process before this one has noted. The log has been [mended and synced][LogRepair].
    ///
    /// @param boot names the boot of the machine
    public static UnsyncedMark open(Path logFolder, String boot) throws IOException {
        Path file = logFolder.resolve(NAME);
        String found;
        try {
            found = Files.readString(file);
        } catch (NoSuchFileException e) {
            return new UnsyncedMark(file, boot, false);
        }
        UnsyncedMark mark = new UnsyncedMark(file, boot, !found.equals(boot));
        if (!mark.lacking) {
            mark.delete();
        }
        return mark;
    }

    /// Whether the log may lack entries that this node has confirmed.
    public boolean isLacking() {
        return lacking;
    }

    /// To be called before an entry is confirmed that isn't synced.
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

    /// The log lacks nothing any more.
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

    /// All that was confirmed is synced. Not while something else is being confirmed.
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

    /// The disk has refused a sync, so what was confirmed may be gone though the machine runs on. The process is about to end.
    public synchronized void spoil() {
        spoilt = true;
        try {
            Files.writeString(file, "a sync has failed");
        } catch (IOException e) {
            LOG.error("{} can't be written, and what this node has confirmed may be lost", file, e);
        }
    }

    private void write(String content) throws IOException {
        Files.writeString(file, content);
        FileTrees.sync(file);
        FileTrees.sync(file.resolveSibling(""));
    }

    private void delete() throws IOException {
        Files.deleteIfExists(file);
        FileTrees.sync(file.resolveSibling(""));
    }
}
