package io.lattice.server.config;

import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;

/// Lists the value of each configuration key for a support bundle. Keys name the files that hold secrets, and never the secrets.
/// Only a command's arguments and the user part of a URL may have one, so these are left out.
final class EffectiveSettings {
    private EffectiveSettings() {}

    /// Returns a line for each key, for settings that have no problem.
    static List<String> of(Settings settings) {
        Map<String, String> lines = new TreeMap<>();
        Stream.concat(ConfigKeys.ALL.stream(), settings.givenKeys().stream())
                .forEach(key ->
                        lines.put(
                                key.name(),
                                key.name()
                                        + " = "
                                        + value(settings, key)
                                        + (settings.has(key) ? "" : "  # default")));
        return List.copyOf(lines.values());
    }

    private static String value(Settings settings, ConfigKey<?> key) {
        if (!settings.has(key)) {
            return SharedSettings.text(key.defaultValue());
        }
        return key.name().equals(BackupKeys.KEYRING_COMMAND.name())
                ? "(hidden)"
                : settings.written(key).replaceAll("//[^/\"]*@", "//(hidden)@");
    }
}
