package io.lattice.server.etcdflags;

import io.lattice.raft.RaftHost;
import io.lattice.raft.files.TextFiles;
import io.lattice.statemachine.backup.RestoredState;
import io.lattice.statemachine.storage.FileTrees;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// The members that a member began with, and their cluster's token, in files beside its data. etcd asks only a member without data for
/// them, so the options may be left out later, or say something else.
public final class InitialMembers {
    private static final Logger LOG = LoggerFactory.getLogger(InitialMembers.class);

    private static final String MEMBERS = "initial-cluster";
    private static final String TOKEN = "initial-cluster-token";

    private final Path folder;
    private final Map<String, MemberUrl> members;
    private final String token;
    private final boolean restored;

    /// @param folder what etcd calls the data directory
    /// @param members by name
    /// @param restored whether the member has yet to begin with data that were restored
    InitialMembers(Path folder, Map<String, MemberUrl> members, String token, boolean restored) {
        this.folder = folder;
        this.members = members;
        this.token = token;
        this.restored = restored;
    }

    /// The name that the member has by its data; empty if there are none.
    static Optional<String> nameByData(Path folder) throws OptionException {
        try {
            return RaftHost.nodeOf(DataFolder.store(folder));
        } catch (IOException e) {
            throw OptionException.of("--data-dir: found %s, which can't be read".formatted(e));
        }
    }

    /// What was kept with the data, or came with those that were restored; nothing if there are none.
    ///
    /// @param hasData whether the member has any
    static InitialMembers kept(Path folder, boolean hasData) throws OptionException {
        Path arrived = folder.resolve(RestoredState.FOLDER);
        boolean restored =
                Files.exists(arrived)
                        || Files.exists(DataFolder.store(folder).resolve(RestoredState.FOLDER));
        Path place = Files.exists(arrived) ? arrived : folder;
        Map<String, MemberUrl> members = new LinkedHashMap<>();
        String token = "";
        if (restored || hasData) {
            members.putAll(read(lines(place.resolve(MEMBERS))));
            token = String.join("", lines(place.resolve(TOKEN)));
        }
        return new InitialMembers(folder, members, token, restored);
    }

    private static Map<String, MemberUrl> read(List<String> lines) throws OptionException {
        Map<String, MemberUrl> members = new LinkedHashMap<>();
        for (String line : lines) {
            int equals = line.indexOf('=');
            members.putIfAbsent(
                    line.substring(0, Math.max(0, equals)),
                    MemberUrl.parse(MEMBERS, line.substring(equals + 1)));
        }
        return members;
    }

    private static List<String> lines(Path file) throws OptionException {
        try {
            return Files.exists(file)
                    ? TextFiles.read(file, StandardCharsets.UTF_8).lines().toList()
                    : List.of();
        } catch (IOException e) {
            throw OptionException.of("%s can't be read: %s".formatted(file, e));
        }
    }

    Map<String, MemberUrl> members() {
        return members;
    }

    /// Empty if it isn't known.
    String token() {
        return token;
    }

    boolean areRestored() {
        return restored;
    }

    /// Checks what [#leave] is to be given.
    ///
    /// @throws OptionException if a member couldn't be started with it
    public static void check(List<String> members) throws OptionException {
        var _ = read(members);
    }

    /// Leaves them with data that are being restored.
    ///
    /// @param folder that of the restored state
    /// @param members each as NAME=URL
    /// @param token empty if the first start is to say which
    public static void leave(Path folder, List<String> members, String token) throws IOException {
        Files.write(folder.resolve(MEMBERS), members);
        Files.writeString(folder.resolve(TOKEN), token);
    }

    /// Takes what was left with restored data to where it stays when the member begins with them. To be done before that.
    public static void takeRestored(Path folder) throws IOException {
        Path restored = folder.resolve(RestoredState.FOLDER);
        for (String name : List.of(MEMBERS, TOKEN)) {
            if (Files.exists(restored.resolve(name))) {
                FileTrees.replace(folder.resolve(name), Files.readString(restored.resolve(name)));
            }
        }
    }

    /// Keeps them for later starts, once the data are the member's. Without that later starts need the options again.
    ///
    /// @param cluster the name of the cluster, which may have had another token than the options say
    public void keep(String cluster) {
        try {
            FileTrees.createPrivateDirectory(folder);
            write(
                    MEMBERS,
                    members.entrySet().stream()
                            .map(member -> member.getKey() + "=" + member.getValue() + "\n")
                            .collect(Collectors.joining()));
            write(TOKEN, MemberOptions.clusterName(token).equals(cluster) ? token : cluster);
        } catch (IOException e) {
            LOG.warn("later starts need the options for the members again, since {}", e.toString());
        }
    }

    /// Keeps only what the cluster is called that a member without data joins: if it ends before it serves, it has data of that cluster.
    public void keepCluster(String cluster) throws IOException {
        FileTrees.createPrivateDirectory(folder);
        write(TOKEN, cluster);
    }

    private void write(String name, String content) throws IOException {
        Path file = folder.resolve(name);
        if (!Files.exists(file) || !Files.readString(file).equals(content)) {
            FileTrees.replace(file, content);
        }
    }
}
