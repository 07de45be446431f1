package io.lattice.server.etcdflags;

import io.lattice.gateway.wire.MemberNames;
import io.lattice.raft.RaftHost;
import io.lattice.raft.files.TextFiles;
import io.lattice.server.catalog.SeenNames;
import io.lattice.statemachine.backup.EtcdDirectory;
import io.lattice.statemachine.backup.EtcdMember;
import io.lattice.statemachine.backup.RestoredState;
import io.lattice.statemachine.backup.UnfinishedRestore;
import io.lattice.statemachine.storage.BlankChecksum;
import io.lattice.statemachine.storage.DamagedFile;
import io.lattice.statemachine.storage.FileTrees;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// The initial member list and cluster token of a member, which are saved in files in its data
/// directory. etcd reads the `--initial-cluster` options only when a member has no data, so later
/// starts may omit them or pass different values. The saved files let Lattice accept such starts
/// too. [MemberListCodec] and [BlankChecksum] give their forms.
public final class InitialMembers {
    private static final Logger LOG = LoggerFactory.getLogger(InitialMembers.class);

    static final String MEMBERS = "initial-cluster";
    static final String TOKEN = "initial-cluster-token";

    private final Path folder;
    private final Map<String, MemberUrl> members;
    private final String token;
    private final boolean restored;
    private final Optional<String> owner;

    /// Creates the initial members without saving them.
    ///
    /// @param folder etcd's data directory (`--data-dir`)
    /// @param members the peer URLs by member name
    /// @param restored whether the member has restored data that it has not started with yet
    InitialMembers(Path folder, Map<String, MemberUrl> members, String token, boolean restored) {
        this(folder, members, token, restored, Optional.empty());
    }

    private InitialMembers(
            Path folder,
            Map<String, MemberUrl> members,
            String token,
            boolean restored,
            Optional<String> owner) {
        this.owner = owner;
        this.folder = folder;
        this.members = members;
        this.token = token;
        this.restored = restored;
    }

    /// Loads the members and token of the data in a directory, whether it is Lattice's, etcd's or a
    /// restored snapshot. Both are empty if there is no data.
    ///
    /// @param etcd the files of a real etcd, if the directory has them
    static InitialMembers kept(Path folder, Optional<EtcdDirectory> etcd) throws OptionException {
        if (etcd.isPresent()) {
            return ofEtcd(folder, etcd.get());
        }
        try {
            return ofLattice(folder, RaftHost.nodeOf(DataFolder.store(folder)));
        } catch (IOException e) {
            throw unusable(e);
        }
    }

    /// Only a plain IOException and a refused file have a message that is clear by itself.
    static OptionException unusable(Exception e) {
        boolean clear =
                e.getClass() == IOException.class || e instanceof DamagedFile.RefusedException;
        return OptionException.of("--data-dir: " + (clear ? e.getMessage() : e));
    }

    /// Deletes a damaged token of a member with data, which can learn it from its peers. Deletes a damaged member list if
    /// the options have one.
    ///
    /// @return what was done, as sentences
    static List<String> dropDamaged(Path folder, boolean membersGiven) throws IOException {
        List<String> notices = new ArrayList<>();
        if (RaftHost.nodeOf(DataFolder.store(folder)).isEmpty()) {
            return notices;
        }
        for (String name : membersGiven ? List.of(TOKEN, MEMBERS) : List.of(TOKEN)) {
            Path file = DataFolder.home(folder).resolve(name);
            try {
                var _ = name.equals(TOKEN) ? storedToken(file) : storedMembers(file);
            } catch (DamagedFile.RefusedException _) {
                Files.delete(file);
                notices.add(file + " is damaged, so it is written again. Check this node's disk.");
            }
        }
        return notices;
    }

    /// Returns the members that have ever started in an etcd cluster. etcd does not store the token,
    /// and its members may be given different ones, so the cluster ID takes the token's place.
    private static InitialMembers ofEtcd(Path folder, EtcdDirectory etcd) throws OptionException {
        Map<String, MemberUrl> members = new LinkedHashMap<>();
        for (EtcdMember member : etcd.members()) {
            if (!member.name().isEmpty() || member.id() == etcd.memberId()) {
                members.put(
                        MemberNames.nodeId(etcd.uniqueName(member)),
                        MemberUrl.parse(MEMBERS, member.peerUrls().getFirst()));
            }
        }
        return new InitialMembers(
                folder,
                members,
                "etcd-" + Long.toHexString(etcd.clusterId()),
                true,
                etcd.self().map(etcd::uniqueName).map(MemberNames::nodeId));
    }

    /// Returns the node id of the member whose data the directory holds, or empty if it holds none.
    Optional<String> owner() {
        return owner;
    }

    /// Loads the members and token that were saved with Lattice's data or with a restored snapshot.
    private static InitialMembers ofLattice(Path folder, Optional<String> owner)
            throws OptionException, IOException {
        Path arrived = folder.resolve(RestoredState.FOLDER);
        boolean restored =
                FileTrees.exists(arrived)
                        || RestoredState.waitingIn(DataFolder.store(folder)).isWaitingRestore();
        Path place = FileTrees.exists(arrived) ? arrived : DataFolder.home(folder);
        Map<String, MemberUrl> members = new LinkedHashMap<>();
        String token = "";
        if (restored
                || owner.isPresent()
                || RestoredState.waitingIn(DataFolder.store(folder)).isWaiting()) {
            members.putAll(read(storedMembers(place.resolve(MEMBERS))));
            token = storedToken(place.resolve(TOKEN));
        }
        return new InitialMembers(folder, members, token, restored, owner);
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

    private static List<String> storedMembers(Path file) throws IOException {
        byte[] content = FileTrees.read(file);
        return content == null ? List.of() : MemberListCodec.decode(file, content);
    }

    private static String storedToken(Path file) throws IOException {
        byte[] content = FileTrees.read(file);
        if (content == null) {
            return "";
        }
        String text = TextFiles.decode(BlankChecksum.decode(file, content), StandardCharsets.UTF_8);
        return String.join("", text.lines().toList());
    }

    Map<String, MemberUrl> members() {
        return members;
    }

    /// Returns the cluster token, or an empty string if it is unknown.
    String token() {
        return token;
    }

    boolean areRestored() {
        return restored;
    }

    /// Validates a member list before it is passed to [#leave].
    ///
    /// @throws OptionException if a member could not be started with the list
    public static void check(List<String> members) throws OptionException {
        var _ = read(members);
    }

    /// Saves the members and token next to data that is being restored from a snapshot.
    ///
    /// @param folder the directory of the restored state
    /// @param members the members, each as NAME=URL
    /// @param token the cluster token; empty to let the first start determine it
    public static void leave(Path folder, List<String> members, String token) throws IOException {
        FileTrees.write(folder.resolve(MEMBERS), MemberListCodec.encode(members));
        FileTrees.write(folder.resolve(TOKEN), BlankChecksum.encode(token));
    }

    /// Moves the output of `lattice snapshot restore` into the member's store, and saves the members
    /// that came with it. Must be called before the member starts with that data.
    public static void takeRestored(Path folder) throws IOException {
        UnfinishedRestore.requireNone(folder, DataFolder.store(folder));
        Path restored = folder.resolve(RestoredState.FOLDER);
        if (RestoredState.foldersIn(folder).isEmpty()) {
            return;
        }
        DataFolder.mark(folder);
        for (String name : List.of(MEMBERS, TOKEN)) {
            byte[] content = FileTrees.read(restored.resolve(name));
            if (content != null) {
                write(DataFolder.home(folder), name, content);
            }
        }
        RestoredState.moveInto(folder, DataFolder.store(folder), SeenNames.FILE);
    }

    /// Saves the members and token for later starts. Called once the member owns the data. If
    /// saving fails, later starts need the options again.
    ///
    /// @param cluster the cluster's actual name, which may differ from the token in the options
    public void keep(String cluster) {
        try {
            save(
                    DataFolder.home(folder),
                    MemberOptions.clusterName(token).equals(cluster) ? token : cluster);
        } catch (IOException e) {
            LOG.warn(
                    "cannot save the initial members in the data directory, so keep passing --initial-cluster and --initial-cluster-token at later starts: {}",
                    e.toString());
        }
    }

    /// Saves the members and token in a directory that is to become `member/`.
    public void saveIn(Path home) throws IOException {
        save(home, token);
    }

    private void save(Path home, String savedToken) throws IOException {
        write(
                home,
                MEMBERS,
                MemberListCodec.encode(
                        members.entrySet().stream()
                                .map(member -> member.getKey() + "=" + member.getValue())
                                .toList()));
        write(home, TOKEN, BlankChecksum.encode(savedToken));
    }

    /// Saves only the name of the cluster that a member without data is joining. If the member
    /// exits before it serves, it may already hold data of that cluster.
    public void keepCluster(String cluster) throws IOException {
        DataFolder.mark(folder);
        write(DataFolder.home(folder), TOKEN, BlankChecksum.encode(cluster));
    }

    private static void write(Path home, String name, byte[] content) throws IOException {
        Path file = home.resolve(name);
        if (!Arrays.equals(FileTrees.read(file), content)) {
            FileTrees.createPrivateDirectory(home);
            FileTrees.replace(file, content);
        }
    }
}
