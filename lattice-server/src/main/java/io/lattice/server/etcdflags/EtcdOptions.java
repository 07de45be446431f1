package io.lattice.server.etcdflags;

import io.lattice.cp.document.NameDistance;
import io.lattice.server.etcdflags.EtcdOption.Effect;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;

/// The table of all of etcd's command-line options, loaded from the resources `options.txt` and
/// `former-options.txt`.
final class EtcdOptions {
    private static final int COLUMNS = 5;
    private static final Map<String, EtcdOption> CURRENT = read("options.txt");
    private static final Map<String, EtcdOption> BY_NAME = withFormer();

    private EtcdOptions() {}

    /// Returns all options by name, including those that only earlier versions of etcd have.
    static Map<String, EtcdOption> byName() {
        return BY_NAME;
    }

    /// Returns the options of today's etcd, in the order of its help text.
    static Collection<EtcdOption> current() {
        return CURRENT.values();
    }

    /// Returns the end of a message that suggests another option for an unknown name, or an empty
    /// string if none is near.
    ///
    /// @param prefix what precedes a name where it was written, such as `--`
    static String suggestion(String prefix, String name) {
        return NameDistance.suggestion(
                prefix + name,
                CURRENT.keySet().stream()
                        .filter(known -> !known.equals(name))
                        .map(known -> prefix + known)
                        .toList());
    }

    private static Map<String, EtcdOption> withFormer() {
        Map<String, EtcdOption> all = new LinkedHashMap<>(CURRENT);
        all.putAll(read("former-options.txt"));
        return all;
    }

    private static Map<String, EtcdOption> read(String resource) {
        String table;
        try (InputStream in = EtcdOptions.class.getResourceAsStream(resource)) {
            if (in == null) {
                throw new IllegalStateException("the build left out " + resource);
            }
            table = new String(in.readAllBytes(), StandardCharsets.UTF_8);
        } catch (IOException e) {
            throw new UncheckedIOException(resource + " can't be read", e);
        }
        Map<String, EtcdOption> options = new LinkedHashMap<>();
        table.lines()
                .filter(line -> !line.startsWith("#"))
                .map(line -> line.split(" \\| ", COLUMNS))
                .forEach(row ->
                        options.put(
                                row[0],
                                new EtcdOption(
                                        row[0],
                                        ValueKind.valueOf(row[1].toUpperCase(Locale.ROOT)),
                                        row[2].strip(),
                                        Effect.valueOf(row[3].toUpperCase(Locale.ROOT)),
                                        row[4])));
        return options;
    }
}
