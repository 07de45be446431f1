package io.lattice.server.catalog;

import io.lattice.cp.manifest.Manifest;
import io.lattice.cp.manifest.StandaloneManifest;
import io.lattice.proto.peer.NameRecord;
import io.lattice.proto.peer.NameRecords;
import io.lattice.server.placement.FormerNames;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SequencedMap;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Remembers the names of this node's manifests in the file `NAMES`, whoever has edited them. A tenant
/// without an id that leaves, and returns with none of its former clients, has a new owner. It is kept
/// from the name's data until a command gives it a new stay, or a former client is listed again.
///
/// Thread-safe.
public final class SeenNames implements FormerNames {
    private static final Logger LOG = LoggerFactory.getLogger(SeenNames.class);

    /// The name of the file in the data directory.
    public static final String FILE = "NAMES";

    /// Beyond this number, the names that left first are forgotten, unless they have a new owner.
    private static final int GONE_MAX = 10_000;

    private final CheckedFile<NameRecords> file;
    private final String defaultTenant;

    // Guarded by this.
    private final SequencedMap<Key, NameRecord> names = new LinkedHashMap<>();
    private Set<String> newOwners = Set.of();
    private NameRecords saved;
    private boolean saving;
    private String savingGroup = "";

    private record Key(NameRecord.Kind kind, String name, String id) {
        static Key of(NameRecord known) {
            return new Key(known.getKind(), known.getName(), known.getId());
        }
    }

    /// Reads what the node has seen before.
    ///
    /// @param defaultTenant the tenant that belongs to the administrators, whatever it lists
    /// @throws IOException if the file is damaged
    public SeenNames(Path dataDirectory, String defaultTenant) throws IOException {
        this.file = fileIn(dataDirectory);
        this.defaultTenant = defaultTenant;
        this.saved = Objects.requireNonNullElse(file.read(), NameRecords.getDefaultInstance());
        saved.getNamesList().forEach(known -> names.put(Key.of(known), known));
    }

    private static CheckedFile<NameRecords> fileIn(Path dataDirectory) {
        return new CheckedFile<>(dataDirectory.resolve(FILE), NameRecords.parser());
    }

    /// Gives a restored data directory the records of the tenants that had left.
    public static void restore(Path dataDirectory, List<NameRecord> gone) throws IOException {
        if (!gone.isEmpty()) {
            fileIn(dataDirectory).write(NameRecords.newBuilder().addAllNames(gone).build());
        }
    }

    /// Returns what the backup is to keep, or null if another node saves it. Only the leader of the first group with
    /// tenants does, because two nodes may know different names.
    public synchronized @Nullable NameRecords toBackUp(Set<String> ledGroups) {
        if (!ledGroups.contains(savingGroup)) {
            return null;
        }
        return NameRecords.newBuilder()
                .addAllNames(gone(NameRecord.Kind.TENANT))
                .setDefaultTenant(
                        defaultTenant.equals(StandaloneManifest.FIRST_TENANT) ? "" : defaultTenant)
                .build();
    }

    /// Returns whether the node has seen no manifest yet.
    synchronized boolean isEmpty() {
        return names.isEmpty();
    }

    /// Returns whether the last manifest had these server names for a tenant without an id or identities.
    /// The default tenant has no record, and its server names admit nobody else.
    synchronized boolean hasServed(String tenant, List<String> serverNames) {
        NameRecord known = names.get(new Key(NameRecord.Kind.TENANT, tenant, ""));
        return tenant.equals(defaultTenant)
                || (known != null
                        && !known.getGone()
                        && known.getHoldersList().containsAll(serverNames));
    }

    /// Notes a manifest's names, and returns it with [#NEW_OWNER] as the id of each new owner. It may write the file.
    public synchronized Manifest update(Manifest manifest) {
        if (manifest.groups().isEmpty()) {
            return manifest;
        }
        savingGroup =
                manifest.tenants().values().stream()
                        .map(Manifest.Tenant::group)
                        .min(Comparator.naturalOrder())
                        .orElse("");
        Set<Key> absent = new HashSet<>(names.keySet());
        Map<String, Manifest.Tenant> reused = new HashMap<>();
        for (NameRecord present : records(manifest)) {
            Key key = Key.of(present);
            absent.remove(key);
            NameRecord former = names.get(key);
            if (former != null && isReused(former, present)) {
                reused.put(
                        key.name,
                        asNewOwner(Objects.requireNonNull(manifest.tenants().get(key.name))));
            } else {
                names.put(key, present);
            }
        }
        for (NameRecord known : List.copyOf(names.values())) {
            if (!known.getGone() && absent.contains(Key.of(known))) {
                names.putLast(Key.of(known), known.toBuilder().setGone(true).build());
            }
        }
        names.keySet().stream()
                .filter(absent::contains)
                .limit(Math.max(0, absent.size() - GONE_MAX))
                .toList()
                .forEach(names::remove);
        if (!newOwners.containsAll(reused.keySet())) {
            LOG.warn(
                    "the tenants {} are not served: they were removed and defined again with none of their former identities, so the existing data may belong to someone else. Run `lattice status` to see what to do.",
                    reused.keySet());
        }
        newOwners = reused.keySet();
        save();
        return reused.isEmpty() ? manifest : manifest.withTenants(reused);
    }

    private static Manifest.Tenant asNewOwner(Manifest.Tenant tenant) {
        return new Manifest.Tenant(
                tenant.keyspace(),
                tenant.group(),
                tenant.routingEpoch(),
                tenant.access(),
                tenant.leaseTtl(),
                tenant.quota(),
                tenant.service(),
                tenant.stay(),
                NEW_OWNER);
    }

    private static boolean isReused(NameRecord former, NameRecord present) {
        return former.getKind() == NameRecord.Kind.TENANT
                && former.getGone()
                && present.getSince() <= former.getSince()
                && !former.getHoldersList().equals(present.getHoldersList())
                && Collections.disjoint(former.getHoldersList(), present.getHoldersList());
    }

    private List<NameRecord> records(Manifest manifest) {
        List<NameRecord> records = new ArrayList<>();
        manifest.tenants()
                .forEach((name, tenant) -> {
                    if (tenant.id().isEmpty() && !name.equals(defaultTenant)) {
                        Manifest.Access access = tenant.access();
                        records.add(
                                named(NameRecord.Kind.TENANT, name)
                                        .setSince(tenant.stay().since())
                                        .addAllHolders(
                                                new TreeSet<>(
                                                        access.identities().isEmpty()
                                                                ? access.serverNames()
                                                                : access.identities()))
                                        .build());
                    }
                });
        manifest.nodes()
                .keySet()
                .forEach(name -> records.add(named(NameRecord.Kind.NODE, name).build()));
        manifest.groups()
                .forEach((name, group) ->
                        records.add(
                                named(NameRecord.Kind.GROUP, name)
                                        .setId(group.id())
                                        .addAllHolders(
                                                group.members().stream()
                                                        .map(Manifest.Replica::nodeId)
                                                        .sorted()
                                                        .toList())
                                        .build()));
        return records;
    }

    private static NameRecord.Builder named(NameRecord.Kind kind, String name) {
        return NameRecord.newBuilder().setKind(kind).setName(name);
    }

    @Override
    public synchronized List<NameRecord> gone(NameRecord.Kind kind) {
        return names.values().stream()
                .filter(known -> known.getGone() && known.getKind() == kind)
                .toList();
    }

    @Override
    public synchronized boolean hasNewOwner(String tenant) {
        return newOwners.contains(tenant);
    }

    /// Takes up the tenants that another node has seen leave, and returns whether any of that is news.
    synchronized boolean learn(List<NameRecord> gone) {
        boolean news = false;
        for (NameRecord other : gone) {
            NameRecord own = names.get(Key.of(other));
            if (own == null || (!own.getGone() && isReused(other, own))) {
                names.put(Key.of(other), other);
                news = true;
            }
        }
        return news;
    }

    /// Keeps the file up to date from now on. The node must have locked its data directory.
    public synchronized void startSaving() {
        saving = true;
        save();
    }

    private void save() {
        NameRecords next = NameRecords.newBuilder().addAllNames(names.values()).build();
        try {
            if (saving && !next.equals(saved)) {
                file.write(next);
                saved = next;
            }
        } catch (IOException e) {
            LOG.error(
                    "cannot save the names of removed tenants to disk, so after a restart this node may not notice that a name has a new owner. Check the free space, the permissions and the disk of the data directory. The node tries to save them again at the next change of tenants, nodes or groups.",
                    e);
        }
    }
}
