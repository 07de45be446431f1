package io.lattice.server.catalog;

import io.lattice.cp.manifest.AccessRules;
import io.lattice.server.config.LatticeConfig;
import io.lattice.statemachine.storage.FileTrees;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/// Keeps a node from admitting more clients because a setting that closed it has gone missing, for example when its
/// configuration file was replaced. An empty file in the data directory records each such setting.
public final class ConfiguredClosing {
    private final Path dataDirectory;
    private final List<Setting> settings;

    /// A setting that closes a node.
    ///
    /// @param effect what happens without it
    private record Setting(String file, boolean present, String text, String effect) {}

    public ConfiguredClosing(LatticeConfig config) {
        this.dataDirectory = config.paths().dataDir();
        this.settings =
                List.of(
                        new Setting(
                                "CLOSED",
                                !config.tenants().defaultTenantOpen(),
                                "tenants.default_tenant_open = false",
                                "clients that no tenant lists could use the default tenant"),
                        new Setting(
                                "ADMINISTRATORS",
                                !config.admin().identities().isEmpty(),
                                "admin.identities",
                                "other clients could administer the cluster"));
    }

    /// Checks that the node has the settings of its last start, or that the cluster is closed without them.
    ///
    /// @throws IOException if a setting is missing, or the data directory cannot be read
    public void requireKept(AccessRules stored) throws IOException {
        if (!stored.administrators().isEmpty()) {
            return;
        }
        for (Setting setting : settings) {
            Path file = dataDirectory.resolve(setting.file);
            if (!setting.present && FileTrees.exists(file)) {
                throw new IOException(
                        "this node last ran with %s, but its configuration now lacks that setting, so %s. Put the setting back. You can remove it after `lattice cluster close --admin IDENTITY`. To admit those clients on purpose, delete the file %s."
                                .formatted(setting.text, setting.effect, file));
            }
        }
    }

    /// Records the present settings. The node must have locked its data directory.
    public void record() throws IOException {
        for (Setting setting : settings) {
            Path file = dataDirectory.resolve(setting.file);
            if (!setting.present) {
                FileTrees.delete(file);
            } else if (!FileTrees.exists(file)) {
                FileTrees.write(file, new byte[0]);
                FileTrees.sync(dataDirectory);
            }
        }
    }
}
