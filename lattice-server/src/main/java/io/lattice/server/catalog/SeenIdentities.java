package io.lattice.server.catalog;

import com.google.common.collect.HashMultimap;
import com.google.common.collect.Maps;
import com.google.common.collect.SetMultimap;
import com.google.common.collect.Sets;
import io.lattice.cp.manifest.AccessRules;
import io.lattice.cp.manifest.Manifest;
import io.lattice.cp.manifest.ManifestSource;
import io.lattice.proto.manifest.AccessDocument;
import io.lattice.proto.manifest.FirstListing;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Objects;
import java.util.SequencedSet;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Adds to a manifest the identities that this node has seen listed and that are listed no longer.
/// The access document lacks those that were taken off in a configuration file, directly in the
/// control plane, or below feature level 4. The first tenant of each identity is remembered likewise.
///
/// The file `LISTED` holds an [AccessDocument], whose `shared` has every listed identity. Thread-safe.
public final class SeenIdentities {
    static final String FILE = "LISTED";

    private static final Logger LOG = LoggerFactory.getLogger(SeenIdentities.class);

    /// Beyond this number, the oldest revocations are forgotten.
    private static final int REVOKED_MAX = 100_000;

    /// The number of the newest revocations that another node is sent.
    private static final int SENT_MAX = 10_000;

    private final ManifestSource source;
    private final Set<String> configuredAdministrators;
    private final CheckedFile<AccessDocument> file;

    // Guarded by this.
    private final SequencedSet<String> revoked = new LinkedHashSet<>();

    /// The first tenant of each listed identity, or the empty string if several came at once.
    private final Map<String, String> listed = new TreeMap<>();

    private AccessDocument saved;
    private boolean saving;

    /// Reads what the node has seen before.
    ///
    /// @throws IOException if the file is damaged
    public SeenIdentities(
            Path dataDirectory, ManifestSource source, Set<String> configuredAdministrators)
            throws IOException {
        this.configuredAdministrators = configuredAdministrators;
        this.source = source;
        this.file = fileIn(dataDirectory);
        this.saved = Objects.requireNonNullElse(file.read(), AccessDocument.getDefaultInstance());
        revoked.addAll(saved.getRevokedList());
        saved.getSharedList().forEach(first -> listed.put(first.getIdentity(), first.getTenant()));
    }

    private static CheckedFile<AccessDocument> fileIn(Path dataDirectory) {
        return new CheckedFile<>(dataDirectory.resolve(FILE), AccessDocument.parser());
    }

    /// Returns the identities that were listed when the node of a data directory last ran.
    static Set<String> listedIn(Path dataDirectory) throws IOException {
        AccessDocument stored = fileIn(dataDirectory).read();
        return stored == null
                ? Set.of()
                : stored.getSharedList().stream()
                        .map(FirstListing::getIdentity)
                        .collect(Collectors.toSet());
    }

    /// Notes what the source's manifest lists, and returns it with all that is remembered. It may
    /// write the file.
    public synchronized Manifest update() {
        Manifest manifest = source.current();
        AccessRules stored = manifest.access();
        SetMultimap<String, String> tenants = HashMultimap.create();
        manifest.tenants()
                .forEach((name, tenant) ->
                        tenant.access()
                                .identities()
                                .forEach(identity -> tenants.put(identity, name)));

        Set<String> administrators = Sets.union(stored.administrators(), configuredAdministrators);
        revoked.addAll(stored.revoked());
        revoked.addAll(listed.keySet());
        revoked.removeIf(
                identity -> tenants.containsKey(identity) || administrators.contains(identity));
        while (revoked.size() > REVOKED_MAX) {
            revoked.removeFirst();
        }

        listed.putAll(stored.firstTenants());
        listed.keySet().retainAll(tenants.keySet());
        Map<String, String> first =
                new HashMap<>(Maps.filterKeys(stored.firstTenants(), revoked::contains));
        tenants.asMap()
                .forEach((identity, names) -> {
                    String known = listed.getOrDefault(identity, "");
                    if (names.size() == 1) {
                        listed.put(identity, names.iterator().next());
                    } else if (names.contains(known)) {
                        first.put(identity, known);
                    } else {
                        listed.put(identity, "");
                    }
                });
        administrators.forEach(identity -> listed.putIfAbsent(identity, ""));
        save();
        return manifest.withAccess(
                new AccessRules(stored.administrators(), revoked, first, stored.restrictions()));
    }

    /// Returns what this node remembers and its access document lacks.
    public synchronized AccessDocument undocumented() {
        Manifest manifest = update();
        AccessRules stored = source.current().access();
        AccessDocument.Builder document = AccessDocument.newBuilder();
        revoked.reversed().stream()
                .filter(identity -> !stored.revoked().contains(identity))
                .limit(SENT_MAX)
                .forEach(document::addRevoked);
        manifest.access()
                .firstTenants()
                .forEach((identity, tenant) -> {
                    if (!stored.firstTenants().containsKey(identity)) {
                        document.addSharedBuilder().setIdentity(identity).setTenant(tenant);
                    }
                });
        return document.build();
    }

    /// Takes up what another node remembers, and returns whether any of it is news.
    synchronized boolean learn(AccessDocument remembered) {
        boolean news = false;
        for (String identity : remembered.getRevokedList().reversed()) {
            news |= !listed.containsKey(identity) && revoked.add(identity);
        }
        for (FirstListing first : remembered.getSharedList()) {
            news |= listed.replace(first.getIdentity(), "", first.getTenant());
        }
        return news;
    }

    /// Keeps the file up to date from now on. The node must have locked its data directory.
    public synchronized void startSaving() {
        saving = true;
        save();
    }

    private void save() {
        AccessDocument.Builder next = AccessDocument.newBuilder().addAllRevoked(revoked);
        listed.forEach((identity, tenant) ->
                next.addSharedBuilder().setIdentity(identity).setTenant(tenant));
        AccessDocument document = next.build();
        try {
            if (saving && !document.equals(saved)) {
                file.write(document);
                saved = document;
            }
        } catch (IOException e) {
            LOG.error(
                    "cannot save the tenants' certificate identities to disk, so this node may forget a revocation if it restarts. Check the free space, the permissions and the disk of the data directory.",
                    e);
        }
    }
}
