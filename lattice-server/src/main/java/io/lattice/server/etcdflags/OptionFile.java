package io.lattice.server.etcdflags;

import io.lattice.raft.files.TextFiles;
import io.lattice.server.backup.objects.FileFailures;
import java.io.IOException;
import java.io.StringReader;
import java.math.BigDecimal;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.yaml.snakeyaml.LoaderOptions;
import org.yaml.snakeyaml.Yaml;
import org.yaml.snakeyaml.error.YAMLException;
import org.yaml.snakeyaml.nodes.MappingNode;
import org.yaml.snakeyaml.nodes.Node;
import org.yaml.snakeyaml.nodes.NodeTuple;
import org.yaml.snakeyaml.nodes.ScalarNode;
import org.yaml.snakeyaml.nodes.SequenceNode;
import org.yaml.snakeyaml.nodes.Tag;

/// Reads etcd's YAML configuration file (`--config-file`). Its keys are option names, except that
/// the TLS options are nested in the sections `client-transport-security` and
/// `peer-transport-security`.
///
/// etcd converts the first document to JSON and decodes that, and this class has the same results.
/// Keys match in any case, the last of two equal keys counts, and a number may have an exponent.
final class OptionFile {
    /// The keys of the TLS sections whose option name is not the section's prefix plus the key.
    private static final Map<String, String> OF_CLIENTS =
            Map.of("allowed-hostname", "client-cert-allowed-hostname");

    private static final Map<String, String> OF_PEERS =
            Map.of(
                    "allowed-cn", "peer-cert-allowed-cn",
                    "allowed-hostname", "peer-cert-allowed-hostname");

    private static final Pattern TRUE = Pattern.compile("[yY]|yes|Yes|YES|true|True|TRUE|on|On|ON");
    private static final Pattern FALSE =
            Pattern.compile("[nN]|no|No|NO|false|False|FALSE|off|Off|OFF");
    private static final Pattern DECIMAL =
            Pattern.compile(
                    "[+-]?(?:[0-9]{1,30}(?:\\.[0-9]{0,30})?|\\.[0-9]{1,30})(?:[eE][+-]?[0-9]{1,2})?");

    /// Any of Unicode's spaces except the plain one, such as the no-break space.
    private static final String ODD_SPACE = "[\\p{Zs}&&[^ ]]";

    /// A line up to such a space, if that precedes the line's value and comment.
    private static final Pattern ODD_SPACE_IN_SYNTAX =
            Pattern.compile("(?m)^[^#:\\r\\n]*?:?" + ODD_SPACE);

    private final Path path;
    private final GivenOptions options;
    private final List<String> notices = new ArrayList<>();

    private OptionFile(Path path, GivenOptions options) {
        this.path = path;
        this.options = options;
    }

    /// Reads a file into the given options.
    ///
    /// @return warnings about the file, for the log
    static List<String> read(Path path, GivenOptions options) throws OptionException {
        OptionFile file = new OptionFile(path, options);
        file.take(file.section("the file", file.parse()));
        return file.notices;
    }

    private @Nullable Node parse() throws OptionException {
        String text;
        try {
            text = TextFiles.read(path, StandardCharsets.UTF_8);
        } catch (IOException e) {
            throw OptionException.of(
                    "cannot read --config-file %s as UTF-8 text: %s"
                            .formatted(path, FileFailures.reason(e)));
        }
        try {
            Node document = documentWithTabs(text);
            if (document instanceof ScalarNode) {
                refuseOddSpace(text);
            }
            return document;
        } catch (YAMLException e) {
            refuseOddSpace(text);
            throw OptionException.of("%s is not valid YAML: %s".formatted(path, e.getMessage()));
        }
    }

    /// Names a character that looks like a space, if the file would be a mapping with plain spaces
    /// instead. The parser takes such a character for a letter, and fails only in a later line.
    private void refuseOddSpace(String text) throws OptionException {
        Matcher first = ODD_SPACE_IN_SYNTAX.matcher(text);
        if (first.find() && isMapping(text.replaceAll(ODD_SPACE, " "))) {
            int space = text.charAt(first.end() - 1);
            throw OptionException.of(
                    "%s:%d: invalid character U+%04X (%s) in column %d. Replace it with a plain space."
                            .formatted(
                                    path,
                                    text.substring(0, first.end()).lines().count(),
                                    space,
                                    Character.getName(space).toLowerCase(Locale.ROOT),
                                    first.end() - first.start()));
        }
    }

    private static boolean isMapping(String text) {
        try {
            return documentWithTabs(text) instanceof MappingNode;
        } catch (YAMLException _) {
            return false;
        }
    }

    private static @Nullable Node documentWithTabs(String text) {
        try {
            return firstDocument(text);
        } catch (YAMLException e) {
            try {
                // etcd's parser takes a tab for a blank between tokens, and SnakeYAML does not.
                return firstDocument(text.replace('\t', ' '));
            } catch (YAMLException _) {
                throw e;
            }
        }
    }

    private static @Nullable Node firstDocument(String text) {
        LoaderOptions loading = new LoaderOptions();
        loading.setMergeOnCompose(true);
        loading.setTagInspector(_ -> true);
        Iterator<Node> documents = new Yaml(loading).composeAll(new StringReader(text)).iterator();
        return documents.hasNext() ? documents.next() : null;
    }

    /// Returns the entries of a mapping that have a value, by their keys in lower case.
    private Map<String, Node> section(String what, @Nullable Node node) throws OptionException {
        Map<String, Node> entries = new LinkedHashMap<>();
        if (node == null || node.getTag().equals(Tag.NULL)) {
            return entries;
        }
        if (!(node instanceof MappingNode mapping)) {
            throw refusal(what, node, "lines of the form NAME: VALUE");
        }
        for (NodeTuple entry : mapping.getValue()) {
            if (entry.getKeyNode() instanceof ScalarNode key) {
                entries.put(key.getValue().toLowerCase(Locale.ROOT), entry.getValueNode());
            }
        }
        entries.values().removeIf(value -> value.getTag().equals(Tag.NULL));
        return entries;
    }

    private OptionException refusal(String what, Node value, String expected) {
        String shown =
                value instanceof ScalarNode scalar
                        ? '"' + scalar.getValue() + '"'
                        : "(a YAML " + value.getNodeId() + ")";
        return OptionException.of(
                "%s: invalid value %s for %s: expected %s".formatted(path, shown, what, expected));
    }

    private void take(Map<String, Node> file) throws OptionException {
        for (Map.Entry<String, Node> entry : file.entrySet()) {
            String name = entry.getKey();
            Node value = entry.getValue();
            switch (name) {
                case "client-transport-security" -> takeTls(section(name, value), "", OF_CLIENTS);
                case "peer-transport-security" -> takeTls(section(name, value), "peer-", OF_PEERS);
                case "discovery-config" -> takeDiscovery(section(name, value));
                default -> take(name, name, value);
            }
        }
    }

    private void takeTls(Map<String, Node> section, String prefix, Map<String, String> names)
            throws OptionException {
        for (Map.Entry<String, Node> entry : section.entrySet()) {
            String name = entry.getKey();
            if (!name.equals("allowed-cn") || names.containsKey(name)) {
                take(name, names.getOrDefault(name, prefix + name), entry.getValue());
            } else if (!text(name, entry.getValue(), ValueKind.TEXT).isEmpty()) {
                throw OptionException.of(
                        "%s: allowed-cn is not supported in client-transport-security. Use allowed-hostname to restrict client certificates."
                                .formatted(path));
            }
        }
    }

    /// Takes the two keys that turn discovery on. The others only tune it.
    private void takeDiscovery(Map<String, Node> section) throws OptionException {
        take("token", "discovery-token", section.get("token"));
        take(
                "endpoints",
                "discovery-endpoints",
                section("client", section.get("client")).get("endpoints"));
    }

    private void take(String written, String name, @Nullable Node value) throws OptionException {
        EtcdOption option = EtcdOptions.byName().get(name);
        if (value == null) {
            return;
        }
        if (option == null) {
            // etcd ignores unknown keys too.
            notices.add(
                    "%s: the unknown option \"%s\" is ignored%s"
                            .formatted(path, written, EtcdOptions.suggestion("", written)));
        } else if (option.kind() != ValueKind.FORGOTTEN) {
            String text = text(written, value, option.kind());
            // Without quotes, the default of the option "proxy" is a boolean in YAML.
            boolean off = option.standard().equals("off") && text.equals("false");
            options.give(option, off ? "off" : text, written + " in " + path);
        }
    }

    /// Returns a value as it would be written on the command line.
    private String text(String key, Node value, ValueKind kind) throws OptionException {
        if (value instanceof SequenceNode list) {
            List<String> elements = new ArrayList<>();
            for (Node element : list.getValue()) {
                if (!element.getTag().equals(Tag.NULL)) {
                    elements.add(scalar(key, element, kind));
                }
            }
            return String.join(",", elements);
        }
        return scalar(key, value, kind);
    }

    private String scalar(String key, Node value, ValueKind kind) throws OptionException {
        if (!(value instanceof ScalarNode scalar)) {
            throw refusal(key, value, "a value or a list of values");
        }
        String text = scalar.getValue();
        if (!scalar.isPlain()) {
            // A block scalar ends with a line break.
            return text.replaceFirst("\n+$", "");
        }
        // As text, "y" and "n" stay as they are, because earlier versions stored them as names.
        boolean letter = kind == ValueKind.TEXT && text.length() == 1;
        if (!letter && (TRUE.matcher(text).matches() || FALSE.matcher(text).matches())) {
            return String.valueOf(TRUE.matcher(text).matches());
        }
        String number = ValueKind.INTEGER.kept(text);
        if (number == null && DECIMAL.matcher(text).matches()) {
            if (kind == ValueKind.TEXT) {
                // Earlier versions derived names and directories from this spelling.
                return text.matches("[+-]?[0-9]+")
                        ? text
                        : Double.toString(Double.parseDouble(text));
            }
            number = new BigDecimal(text).stripTrailingZeros().toPlainString();
        }
        return number == null ? text : kind == ValueKind.DURATION ? number + "ns" : number;
    }
}
