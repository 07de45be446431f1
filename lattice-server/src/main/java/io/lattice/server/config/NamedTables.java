package io.lattice.server.config;

import io.lattice.server.config.Settings.Place;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.tomlj.TomlPosition;
import org.tomlj.TomlTable;

/// Reads a section of the configuration file whose tables have names that the operator chooses.
///
/// @param keys returns the keys of the table with a name
/// @param found receives the name of each table
record NamedTables(
        Settings settings,
        String section,
        ValueType<String> names,
        Function<String, List<ConfigKey<?>>> keys,
        Consumer<String> found) {

    static NamedTables tenants(Settings settings) {
        return new NamedTables(
                settings,
                TenantKeys.SECTION,
                ConfigKeys.NAME,
                name ->
                        TenantKeys.ALL.stream()
                                .<ConfigKey<?>>map(key -> TenantKeys.of(name, key))
                                .toList(),
                settings::tenant);
    }

    static NamedTables sources(Settings settings) {
        return new NamedTables(
                settings,
                SourceKeys.SECTION,
                SourceKeys.NAME,
                name -> new SourceKeys(name).all(),
                settings::source);
    }

    void read(TomlTable tables, Function<@Nullable TomlPosition, Place> places) {
        for (String name : tables.keySet()) {
            Place place = places.apply(tables.inputPositionOf(List.of(name)));
            Object value = Objects.requireNonNull(tables.get(List.of(name)));
            if (names.parser().apply(name) == null) {
                settings.report(
                        place,
                        section,
                        "invalid name %s: expected %s"
                                .formatted(ValueType.quote(name), names.expected()));
            } else if (value instanceof TomlTable table) {
                found.accept(name);
                settings.section(section + "." + name, place);
                readTable(name, table, places);
            } else {
                settings.report(
                        place,
                        section + "." + name,
                        ConfigLoader.notASection(section + "." + name, value));
            }
        }
    }

    private void readTable(
            String name, TomlTable table, Function<@Nullable TomlPosition, Place> places) {
        Map<String, ConfigKey<?>> known = new TreeMap<>();
        keys.apply(name).forEach(key -> known.put(key.name(), key));
        for (String part : table.keySet()) {
            String dotted = section + "." + name + "." + part;
            Place place = places.apply(table.inputPositionOf(List.of(part)));
            ConfigKey<?> key = known.get(dotted);
            if (key != null) {
                settings.put(key, Objects.requireNonNull(table.get(List.of(part))), place);
            } else {
                settings.report(place, dotted, ConfigLoader.unknown("key", dotted, known.keySet()));
            }
        }
    }
}
