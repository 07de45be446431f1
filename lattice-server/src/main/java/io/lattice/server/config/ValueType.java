package io.lattice.server.config;

import io.lattice.gateway.wire.HostPort;
import io.lattice.gateway.wire.ListenAddress;
import io.lattice.gateway.wire.SocketFile;
import java.net.URI;
import java.net.URISyntaxException;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.tomlj.Toml;
import org.tomlj.TomlArray;
import org.tomlj.TomlParseResult;

/// Describes how the value of a configuration key is parsed and which values are valid. Values from
/// the environment and the command line are strings. They pass through `fromText` first, so that
/// one parser serves all sources.
///
/// @param expected a description of the valid values, for messages
/// @param fromText converts a string to the TOML value that it represents; returns any other string
///     unchanged, for the parser to reject
/// @param parser converts a TOML value; returns null if it has the wrong type or is invalid
/// @param accepts tests whether a value is valid; true for every value that the parser returns
/// @param range the valid values of a type that is written as an integer; null for other types
/// @param <T> the type that the configuration records hold
record ValueType<T>(
        String expected,
        Function<String, Object> fromText,
        Function<Object, @Nullable T> parser,
        Predicate<T> accepts,
        @Nullable Range range) {

    private static final int MAX_LIST = 64;

    /// The lowest and the highest valid integer.
    record Range(long min, long max) {}

    ValueType(
            String expected,
            Function<String, Object> fromText,
            Function<Object, @Nullable T> parser,
            Predicate<T> accepts) {
        this(expected, fromText, parser, accepts, null);
    }

    static ValueType<Long> integer(long min, long max) {
        Predicate<Long> inRange = value -> value >= min && value <= max;
        return new ValueType<>(
                "an integer from " + min + " to " + max,
                ValueType::integerFromText,
                toml -> toml instanceof Long value && inRange.test(value) ? value : null,
                inRange,
                new Range(min, max));
    }

    static ValueType<Integer> int32(int min, int max) {
        return mapped(integer(min, max), Math::toIntExact, value -> value >= min && value <= max);
    }

    static ValueType<Duration> millis(long min, long max) {
        return mapped(
                integer(min, max),
                Duration::ofMillis,
                value -> value.toMillis() >= min && value.toMillis() <= max);
    }

    static ValueType<Duration> seconds(long min, long max) {
        return mapped(
                integer(min, max),
                Duration::ofSeconds,
                value -> value.toSeconds() >= min && value.toSeconds() <= max);
    }

    static ValueType<Boolean> bool() {
        return new ValueType<>(
                "true or false",
                text ->
                        switch (text) {
                            case "true" -> true;
                            case "false" -> false;
                            default -> text;
                        },
                toml -> toml instanceof Boolean value ? value : null,
                Objects::nonNull);
    }

    /// Returns the type of an enum whose constants are written in lower case.
    static <E extends Enum<E>> ValueType<E> choice(Class<E> type) {
        List<E> constants = List.of(type.getEnumConstants());
        String expected =
                constants.stream()
                        .map(constant -> quote(spelling(constant)))
                        .collect(Collectors.joining(", ", "one of ", ""));
        return string(
                expected,
                text ->
                        constants.stream()
                                .filter(constant -> spelling(constant).equals(text))
                                .findFirst()
                                .orElse(null),
                Objects::nonNull);
    }

    /// Returns an enum constant as written in the file.
    static String spelling(Enum<?> constant) {
        return constant.toString().toLowerCase(Locale.ROOT);
    }

    static ValueType<String> text(Pattern form, String expected) {
        Predicate<String> matches = form.asMatchPredicate();
        return string(expected, text -> matches.test(text) ? text : null, matches);
    }

    static ValueType<HostPort> hostPort() {
        return string(
                "\"host:port\" with a port from 1 to 65535", HostPort::parse, Objects::nonNull);
    }

    /// Returns the type of a TCP address to listen on.
    static ValueType<HostPort> bind() {
        return string(
                "\"host:port\" with a port from 1 to 65535 or \"any\"",
                HostPort::parseBind,
                Objects::nonNull);
    }

    /// Returns the type of a TCP address or a Unix socket to listen on.
    static ValueType<ListenAddress> listenAddress() {
        return string(
                bind().expected() + ", or \"unix:path\"", ListenAddress::parse, Objects::nonNull);
    }

    /// Returns the type of the URL of a listening port, which may be a Unix socket or have port 0.
    static ValueType<URI> listenUrl() {
        return string(
                url().expected() + ", or \"unix://path\" or \"unixs://path\"",
                ValueType::parseListenUrl,
                Objects::nonNull);
    }

    static ValueType<Path> path() {
        return string("a path that is not empty", ValueType::parsePath, Objects::nonNull);
    }

    static ValueType<URI> url() {
        return string(
                "\"http://host:port\" or \"https://host:port\"",
                ValueType::parseUrl,
                Objects::nonNull);
    }

    /// Returns the type of a URL that may end with a slash, as etcdctl allows.
    static ValueType<URI> endpoint() {
        return string(
                url().expected(), text -> parseUrl(text.replaceFirst("/$", "")), Objects::nonNull);
    }

    static ValueType<LatticeConfig.Peer> peer(ValueType<String> nodeId) {
        return string(
                "\"node_id=host:port\" or \"node_id=http[s]://host:port\"",
                text -> {
                    int separator = text.indexOf('=');
                    if (separator < 0) {
                        return null;
                    }
                    String id = nodeId.parser().apply(text.substring(0, separator));
                    String location = text.substring(separator + 1);
                    URI url = location.contains("://") ? parseUrl(location) : null;
                    HostPort address = url != null ? HostPort.of(url) : HostPort.parse(location);
                    return id == null || address == null
                            ? null
                            : new LatticeConfig.Peer(
                                    id, address, url != null ? url.getScheme() : "");
                },
                Objects::nonNull);
    }

    /// Returns an array type. Its string form is a TOML array or a comma-separated list.
    static <E> ValueType<List<E>> list(ValueType<E> element) {
        Predicate<List<E>> accepts =
                list -> list.size() <= MAX_LIST && list.stream().allMatch(element.accepts());
        return new ValueType<>(
                "an array of at most " + MAX_LIST + " values, each " + element.expected(),
                ValueType::arrayFromText,
                toml -> {
                    if (!(toml instanceof TomlArray array)) {
                        return null;
                    }
                    List<E> values = new ArrayList<>(array.size());
                    for (Object item : array.toList()) {
                        E value = element.parser().apply(item);
                        if (value == null) {
                            return null;
                        }
                        values.add(value);
                    }
                    return accepts.test(values) ? List.copyOf(values) : null;
                },
                accepts);
    }

    /// Returns an array type that rejects an empty array.
    static <E> ValueType<List<E>> someOf(ValueType<E> element) {
        ValueType<List<E>> any = list(element);
        return new ValueType<>(
                "an array of 1 to " + MAX_LIST + " values, each " + element.expected(),
                any.fromText(),
                toml -> {
                    List<E> values = any.parser().apply(toml);
                    return values == null || values.isEmpty() ? null : values;
                },
                list -> !list.isEmpty() && any.accepts().test(list));
    }

    private static <S, T> ValueType<T> mapped(
            ValueType<S> source, Function<S, T> mapping, Predicate<T> accepts) {
        return new ValueType<>(
                source.expected(),
                source.fromText(),
                toml -> {
                    S value = source.parser().apply(toml);
                    return value == null ? null : mapping.apply(value);
                },
                accepts,
                source.range());
    }

    /// Returns the type of a value that is written as a string.
    static <T> ValueType<T> string(
            String expected, Function<String, @Nullable T> parser, Predicate<T> accepts) {
        return new ValueType<>(
                expected,
                text -> text,
                toml -> toml instanceof String text ? parser.apply(text) : null,
                accepts);
    }

    private static Object integerFromText(String text) {
        try {
            return Long.valueOf(text);
        } catch (NumberFormatException notAnInteger) {
            return text;
        }
    }

    private static Object arrayFromText(String text) {
        String array =
                text.startsWith("[")
                        ? text
                        : Arrays.stream(text.split(",", -1))
                                .map(String::strip)
                                .filter(item -> !item.isEmpty())
                                .map(ValueType::quote)
                                .collect(Collectors.joining(",", "[", "]"));
        TomlParseResult parsed = Toml.parse("value = " + array);
        TomlArray value = parsed.hasErrors() ? null : parsed.getArray("value");
        return value == null ? text : value;
    }

    private static @Nullable Path parsePath(String text) {
        if (text.isBlank()) {
            return null;
        }
        try {
            return Path.of(text);
        } catch (InvalidPathException notAPath) {
            return null;
        }
    }

    private static @Nullable URI parseUrl(String text) {
        URI url = parseListenUrl(text);
        return url != null && HostPort.of(url) != null ? url : null;
    }

    private static @Nullable URI parseListenUrl(String text) {
        try {
            URI uri = new URI(text);
            ListenAddress address = ListenAddress.of(uri);
            boolean bare =
                    !uri.isOpaque()
                            && uri.getRawPath().isEmpty()
                            && uri.getRawQuery() == null
                            && uri.getRawFragment() == null;
            return address instanceof SocketFile || (address != null && bare) ? uri : null;
        } catch (URISyntaxException notAUrl) {
            return null;
        }
    }

    /// Quotes and escapes text as a TOML string.
    static String quote(String text) {
        return '"' + Toml.tomlEscape(text).toString() + '"';
    }
}
