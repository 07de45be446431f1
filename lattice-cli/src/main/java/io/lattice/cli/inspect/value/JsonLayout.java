package io.lattice.cli.inspect.value;

import com.google.common.base.CharMatcher;
import com.google.gson.Strictness;
import com.google.gson.stream.JsonReader;
import com.google.gson.stream.JsonToken;
import java.io.IOException;
import java.io.StringReader;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// A value that is a JSON object or array.
///
/// @param strings the fields of the outermost object whose values are strings
record JsonLayout(String source, Map<String, String> strings) {
    private static final Logger LOG = LoggerFactory.getLogger(JsonLayout.class);

    /// Returns the document in a text, or null if there is none.
    static @Nullable JsonLayout parse(String text) {
        String start = CharMatcher.anyOf("\ufeff \t\r\n").trimLeadingFrom(text);
        if (!start.startsWith("{") && !start.startsWith("[")) {
            return null;
        }
        Map<String, String> strings = new HashMap<>();
        try (JsonReader reader = reader(text)) {
            if (reader.peek() == JsonToken.BEGIN_OBJECT) {
                readStrings(reader, strings);
            } else {
                reader.skipValue();
            }
            return reader.peek() == JsonToken.END_DOCUMENT ? new JsonLayout(text, strings) : null;
        } catch (IOException e) {
            LOG.trace("a value is not JSON", e);
            return null;
        }
    }

    private static JsonReader reader(String text) {
        JsonReader reader = new JsonReader(new StringReader(text));
        reader.setStrictness(Strictness.STRICT);
        return reader;
    }

    private static void readStrings(JsonReader reader, Map<String, String> strings)
            throws IOException {
        reader.beginObject();
        while (reader.hasNext()) {
            String name = reader.nextName();
            if (reader.peek() == JsonToken.STRING) {
                strings.put(name, reader.nextString());
            } else {
                reader.skipValue();
            }
        }
        reader.endObject();
    }

    /// Returns the API version and the kind of a Kubernetes object, or else an empty string.
    String type() {
        return strings.containsKey("apiVersion") && strings.containsKey("kind")
                ? strings.get("apiVersion") + " " + strings.get("kind")
                : "";
    }

    /// Returns the text with other white space. Numbers, escapes and repeated names stay as they
    /// are. The text ends once it is longer than `charsMax`.
    String indented(int charsMax) {
        StringBuilder out = new StringBuilder();
        int depth = 0;
        char previous = ' ';
        for (int at = 0, end; at < source.length() && out.length() <= charsMax; at = end) {
            char c = source.charAt(at);
            end = c == '"' ? endOfString(at) : at + 1;
            if (Character.isWhitespace(c)) {
                continue;
            }
            boolean opened = previous == '{' || previous == '[';
            boolean closes = c == '}' || c == ']';
            if (opened != closes) {
                depth += opened ? 1 : -1;
            }
            if (opened != closes || previous == ',') {
                out.append('\n').repeat("  ", depth);
            } else if (previous == ':') {
                out.append(' ');
            }
            out.append(source, at, end);
            previous = c;
        }
        return out.toString();
    }

    private int endOfString(int start) {
        int at = start + 1;
        while (source.charAt(at) != '"') {
            at += source.charAt(at) == '\\' ? 2 : 1;
        }
        return at + 1;
    }

    /// Returns the same data for YAML, or null if it repeats a name, which YAML cannot express.
    @Nullable YamlNode toYaml() {
        try (JsonReader reader = reader(source)) {
            return read(reader);
        } catch (IOException e) {
            LOG.trace("some JSON has no equivalent in YAML", e);
            return null;
        }
    }

    private static YamlNode read(JsonReader reader) throws IOException {
        return switch (reader.peek()) {
            case BEGIN_OBJECT -> readObject(reader);
            case BEGIN_ARRAY -> readArray(reader);
            case BOOLEAN -> new YamlNode.Literal(Boolean.toString(reader.nextBoolean()));
            case NUMBER -> new YamlNode.Literal(reader.nextString());
            case NULL -> {
                reader.nextNull();
                yield YamlNode.NULL;
            }
            default -> new YamlNode.Text(reader.nextString());
        };
    }

    private static YamlNode readObject(JsonReader reader) throws IOException {
        SortedMap<String, YamlNode> entries = new TreeMap<>();
        reader.beginObject();
        while (reader.hasNext()) {
            if (entries.put(reader.nextName(), read(reader)) != null) {
                throw new IOException("a name is repeated at " + reader.getPath());
            }
        }
        reader.endObject();
        return new YamlNode.Mapping(entries);
    }

    private static YamlNode readArray(JsonReader reader) throws IOException {
        List<YamlNode> items = new ArrayList<>();
        reader.beginArray();
        while (reader.hasNext()) {
            items.add(read(reader));
        }
        reader.endArray();
        return new YamlNode.Items(items);
    }
}
