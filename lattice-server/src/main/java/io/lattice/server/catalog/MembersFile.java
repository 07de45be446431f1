package io.lattice.server.catalog;

import com.google.common.primitives.Longs;
import io.lattice.cp.manifest.Manifest;
import io.lattice.raft.files.PropertiesFiles;
import io.lattice.statemachine.storage.DamagedFile;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Properties;
import java.util.TreeSet;

/// Reads and writes the file `MEMBERS` in the data directory, which records the cluster's members
/// as this node last knew them. It is used only in standalone mode, where no external control plane
/// defines the members. The node uses the file to find its peers at startup. The authoritative
/// member list is in the replicated state, which becomes readable only after the Raft group has
/// been opened. Not thread-safe.
public record MembersFile(Path directory) {
    static final String NAME = "MEMBERS";

    // These keys cannot be the id of a node, since they contain a space.
    private static final String INDEX = "log index";

    private static final String LEAVING = "this node is leaving";

    private static final String VOTER = "voter ";
    private static final String LISTENER = "listener ";

    /// The content of the members file.
    ///
    /// @param index the index of the last log entry reflected in the file; a state with a lower
    ///     index is older than the file
    /// @param leaving whether this node is no longer among the members but may still be a Raft
    ///     voter
    public record Known(Manifest.Group members, long index, boolean leaving) {}

    /// Returns the last written content, or empty if the membership has never changed.
    public Optional<Known> read() throws IOException {
        Path file = directory.resolve(NAME);
        Properties stored = PropertiesFiles.read(file);
        if (stored == null) {
            return Optional.empty();
        }
        long index = index(file, stored);
        boolean leaving = stored.remove(LEAVING) != null;
        List<Manifest.Replica> voters = new ArrayList<>();
        List<Manifest.Replica> listeners = new ArrayList<>();
        for (String node : new TreeSet<>(stored.stringPropertyNames())) {
            String place = stored.getProperty(node);
            if (place.startsWith(VOTER)) {
                voters.add(new Manifest.Replica(node, place.substring(VOTER.length())));
            } else if (place.startsWith(LISTENER)) {
                listeners.add(new Manifest.Replica(node, place.substring(LISTENER.length())));
            } else {
                throw DamagedFile.refusal(
                        file, "it has an entry that is neither a voter nor a learner");
            }
        }
        return voters.isEmpty()
                ? Optional.empty()
                : Optional.of(new Known(new Manifest.Group(voters, listeners), index, leaving));
    }

    /// Removes the log index from the file's properties and returns it.
    private static long index(Path file, Properties stored) throws IOException {
        Object index = stored.remove(INDEX);
        Long parsed = index == null ? Long.valueOf(0) : Longs.tryParse(index.toString());
        if (parsed == null) {
            throw DamagedFile.refusal(file, "its log index is not a number");
        }
        return parsed;
    }

    /// Replaces the content of the file.
    public void write(Known known) throws IOException {
        Manifest.Group members = known.members();
        Properties content = new Properties();
        content.setProperty(INDEX, Long.toString(known.index()));
        if (known.leaving()) {
            content.setProperty(LEAVING, "true");
        }
        members.voters().forEach(it -> content.setProperty(it.nodeId(), VOTER + it.raftAddress()));
        members.listeners()
                .forEach(it -> content.setProperty(it.nodeId(), LISTENER + it.raftAddress()));
        PropertiesFiles.write(
                directory.resolve(NAME),
                content,
                "Lattice: the members as this node last knew them. Do not edit.");
    }

    /// Adds the checksum to the file of an earlier version.
    void addChecksum() throws IOException {
        PropertiesFiles.addChecksum(directory.resolve(NAME));
    }
}
