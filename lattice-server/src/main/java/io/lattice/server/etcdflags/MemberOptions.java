package io.lattice.server.etcdflags;

import io.lattice.gateway.wire.MemberNames;
import io.lattice.server.config.ConfigLoader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;

/// Translates etcd's membership options, such as `--name`, `--initial-cluster` and
/// `--discovery-srv`, into Lattice configuration keys. Within this class, members go by the node ids
/// that [MemberNames] derives from their names.
final class MemberOptions {
    private final GivenOptions options;
    private final OptionSettings settings;
    private final Path folder;
    private final List<String> notices;

    /// Creates a translator that writes to the given settings.
    ///
    /// @param folder etcd's data directory (`--data-dir`)
    /// @param notices collects warnings for the log
    MemberOptions(
            GivenOptions options, OptionSettings settings, Path folder, List<String> notices) {
        this.options = options;
        this.settings = settings;
        this.folder = folder;
        this.notices = notices;
    }

    /// Determines the members and returns them, to be saved for later starts. Options that conflict
    /// with the member's existing data are ignored, because etcd ignores them all once it has data.
    ///
    /// @param kept the members that the data directory names
    InitialMembers translate(InitialMembers kept) throws OptionException {
        boolean discovers = options.has("discovery-srv");
        if (discovers && options.has("initial-cluster")) {
            throw OptionException.of(
                    "multiple discovery or bootstrap flags are set. Choose one of \"initial-cluster\", \"discovery-endpoints\" or \"discovery-srv\"");
        }
        Optional<String> begunAs = kept.owner();
        Map<String, MemberUrl> before = new LinkedHashMap<>();
        kept.members().forEach((member, url) -> before.put(MemberNames.nodeId(member), url));
        Map<String, MemberUrl> known = options.isOn("force-new-cluster") ? Map.of() : before;
        String name = MemberNames.nodeId(options.text("name"));
        // As in etcd, data that names its owner starts under any name.
        Map<String, MemberUrl> listed =
                listed(kept.areRestored() ? begunAs.orElse(name) : name, known, kept.areRestored());
        MemberUrl own = MemberUrl.list(options, "initial-advertise-peer-urls").getFirst();
        Map<String, MemberUrl> members = new LinkedHashMap<>(listed);
        if (listed.isEmpty() && counts(known, kept.areRestored())) {
            members.putAll(known);
            // Data that belongs to another member is rejected later because its name differs.
            boolean named = options.has("name") || begunAs.filter(known::containsKey).isEmpty();
            name = named && known.containsKey(name) ? name : begunAs.orElse(name);
        } else if (discovers) {
            SrvMembers found = SrvMembers.find(options);
            members.putAll(found.members());
            name = found.nameOf(own);
        } else if (listed.isEmpty()) {
            members.put(name, own);
        }
        if (begunAs.isPresent() && isRenamed(begunAs.get(), name, members, before)) {
            members = underNodeId(members, name, begunAs.get());
            name = begunAs.get();
        }
        if (options.has("name") || (begunAs.isEmpty() && !discovers)) {
            settings.set("cluster.member_name", options.text("name"), "name");
        }
        String token = token(kept);
        settings.set("cluster.node_id", name, "name");
        settings.set("cluster.name", clusterName(token), "initial-cluster-token");
        // A member that has run alone, or has restored data, does not join an existing cluster.
        boolean alone =
                members.size() == 1 && (!known.isEmpty() || options.isOn("force-new-cluster"));
        String state = alone || kept.areRestored() ? "new" : options.text("initial-cluster-state");
        settings.set(
                "cluster.initial_state",
                state.equals("new") ? "majority" : state,
                "initial-cluster-state");
        peers(members, name, discovers ? "discovery-srv" : "initial-cluster");
        if (begunAs.isEmpty()
                && listed.containsKey(name)
                && options.has("initial-advertise-peer-urls")) {
            requireOwn(name);
        }
        return new InitialMembers(folder, members, token, kept.areRestored());
    }

    /// Returns whether `name` is a different name for the member that owns the data. It is not if
    /// the data belongs to another listed member.
    ///
    /// @param nodeId the node id stored in the data
    /// @param kept the members of the last start, by node id
    private static boolean isRenamed(
            String nodeId,
            String name,
            Map<String, MemberUrl> members,
            Map<String, MemberUrl> kept) {
        MemberUrl own = members.get(name);
        MemberUrl before = kept.get(nodeId);
        return own != null
                && !name.equals(nodeId)
                && (!members.containsKey(nodeId) || (before != null && before.isSamePlace(own)));
    }

    /// Lists this member under its node id. If another member has that name, the two swap names.
    private static Map<String, MemberUrl> underNodeId(
            Map<String, MemberUrl> members, String name, String nodeId) {
        Map<String, MemberUrl> renamed = new LinkedHashMap<>();
        members.forEach((listed, url) ->
                renamed.put(
                        listed.equals(name) ? nodeId : listed.equals(nodeId) ? name : listed, url));
        return renamed;
    }

    /// Returns whether to use the saved members when the options list none. A single member may
    /// have moved, so an explicitly advertised URL normally takes precedence.
    private boolean counts(Map<String, MemberUrl> known, boolean restored) {
        boolean isAsked =
                restored
                        || options.has("discovery-srv")
                        || !options.has("initial-advertise-peer-urls");
        return known.size() > 1 || (!known.isEmpty() && isAsked);
    }

    private void peers(Map<String, MemberUrl> members, String name, String option) {
        MemberUrl own = members.get(name);
        if (members.size() == 1 && own != null && own.address().isWildcard()) {
            notices.add(
                    "--initial-advertise-peer-urls: other members cannot connect to the wildcard address %s, so another address is advertised to members that join later"
                            .formatted(own));
            return;
        }
        settings.setAll(
                "cluster.peers",
                members.entrySet().stream()
                        .map(member -> member.getKey() + "=" + member.getValue()),
                option);
    }

    /// Checks, as etcd does, that `--initial-advertise-peer-urls` agrees with `--initial-cluster`.
    /// The two may use different names for the same host.
    private void requireOwn(String name) throws OptionException {
        List<MemberUrl> own = MemberUrl.list(options, "initial-advertise-peer-urls");
        for (Entry entry : entries()) {
            if (entry.nodeId().equals(name)
                    && own.stream().anyMatch(MemberUrl.of(entry.url())::isSamePlace)) {
                return;
            }
        }
        throw OptionException.of(
                "--initial-advertise-peer-urls %s does not match the URL of member %s in --initial-cluster %s. Use the same URL in both options."
                        .formatted(
                                options.text("initial-advertise-peer-urls"),
                                options.text("name"),
                                options.text("initial-cluster")));
    }

    /// Returns the members of `--initial-cluster`, or none if the saved members override them.
    private Map<String, MemberUrl> listed(
            String name, Map<String, MemberUrl> known, boolean restored) throws OptionException {
        Map<String, MemberUrl> listed = listed();
        if (restored && !known.isEmpty() && !known.containsKey(name)) {
            throw OptionException.of(
                    "--name %s is not one of the members that this data directory was restored for: %s. Pass the name that this member had in the restore."
                            .formatted(options.text("name"), String.join(", ", known.keySet())));
        }
        boolean fits = !restored && listed.containsKey(name);
        if (listed.isEmpty() || known.isEmpty() || listed.equals(known) || fits) {
            return listed;
        }
        notices.add(
                "--initial-cluster is ignored, because this member already has data of a cluster with the members %s"
                        .formatted(String.join(", ", known.keySet())));
        return Map.of();
    }

    private Map<String, MemberUrl> listed() throws OptionException {
        List<Entry> entries = entries();
        Map<String, PortUrl> chosen = new LinkedHashMap<>();
        for (Entry entry : entries) {
            chosen.merge(
                    entry.nodeId(),
                    entry.url(),
                    (first, next) -> first.isFixedPort() ? first : next);
        }
        Map<String, MemberUrl> members = new LinkedHashMap<>();
        for (Entry entry : entries) {
            if (!entry.url().equals(chosen.get(entry.nodeId()))) {
                notices.add(
                        "--initial-cluster: %s is ignored, because Lattice uses only one peer URL for each member"
                                .formatted(entry.text()));
            } else if (chosen.size() > 1 && !entry.url().isFixedPort()) {
                throw OptionException.of(
                        "invalid entry \"%s\" in --initial-cluster: in a cluster of several members, each needs an http or https URL with a port other than 0"
                                .formatted(entry.text()));
            } else {
                members.put(entry.nodeId(), MemberUrl.of(entry.url()));
            }
        }
        return members;
    }

    /// One NAME=URL of `--initial-cluster`.
    private record Entry(String text, String nodeId, PortUrl url) {}

    private List<Entry> entries() throws OptionException {
        List<Entry> entries = new ArrayList<>();
        for (String member : options.list("initial-cluster")) {
            int equals = member.indexOf('=');
            if (equals <= 0) {
                throw OptionException.of(
                        "invalid entry \"%s\" in --initial-cluster: expected NAME=URL"
                                .formatted(member));
            }
            entries.add(
                    new Entry(
                            member,
                            MemberNames.nodeId(member.substring(0, equals)),
                            PortUrl.parse("initial-cluster", member.substring(equals + 1))));
        }
        return entries;
    }

    /// Returns the cluster token. A token saved with the data overrides the option.
    private String token(InitialMembers kept) {
        String given = options.text("initial-cluster-token");
        if (kept.token().isEmpty() || clusterName(kept.token()).equals(clusterName(given))) {
            return given;
        }
        if (options.has("initial-cluster-token")) {
            notices.add(
                    "--initial-cluster-token %s is ignored, because this member already has data of the cluster %s"
                            .formatted(given, kept.token()));
        }
        return kept.token();
    }

    /// Returns the token if it is a valid cluster name, or else a unique name derived from it. A
    /// token may contain any characters.
    static String clusterName(String token) {
        return ConfigLoader.allows("cluster.name", token)
                ? token
                : "token-" + UUID.nameUUIDFromBytes(token.getBytes(StandardCharsets.UTF_8));
    }
}
