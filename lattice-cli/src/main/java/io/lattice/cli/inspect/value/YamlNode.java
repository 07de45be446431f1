package io.lattice.cli.inspect.value;

import com.google.protobuf.ByteString;
import java.util.List;
import java.util.SortedMap;

/// A part of a YAML document.
sealed interface YamlNode {
    YamlNode NULL = new Literal("null");

    /// A mapping. Its keys are sorted, as kubectl prints them.
    record Mapping(SortedMap<String, YamlNode> entries) implements YamlNode {}

    record Items(List<YamlNode> items) implements YamlNode {}

    /// A string, which is quoted if necessary.
    record Text(String text) implements YamlNode {}

    /// A number, a boolean, null or a tagged scalar, which is written as it is.
    record Literal(String text) implements YamlNode {}

    /// Bytes, which are written in base64. If they are text, a comment shows it.
    record Encoded(ByteString bytes) implements YamlNode {}

    /// A value that is left out. Its whole entry becomes a comment.
    record Folded(String summary) implements YamlNode {}
}
