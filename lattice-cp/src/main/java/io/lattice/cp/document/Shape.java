package io.lattice.cp.document;

import java.net.URI;
import java.net.URISyntaxException;
import java.util.function.Predicate;
import java.util.regex.Pattern;

/// The required format of a string field in a manifest document.
///
/// @param accepts tests whether a string has the format
/// @param expected a human-readable description of the format
record Shape(Predicate<String> accepts, String expected) {
    static final Shape NAME =
            new Shape(
                    matching("[A-Za-z0-9][A-Za-z0-9._-]{0,62}"),
                    "1 to 63 letters, digits, '.', '_' or '-', starting with a letter or digit");
    static final Shape IDENTITY =
            new Shape(
                    matching("\\S(.{0,253}\\S)?"),
                    "1 to 255 characters, with no white space at the start or the end");

    /// A name has at most 64 characters, and the escape of an invisible one takes six.
    static final Shape CLIENT =
            new Shape(
                    matching(
                            "([^\\p{Cc}\\p{Cf}\\p{Zl}\\p{Zp}]{1,384} at )?(unix|\\d{1,3}(\\.\\d{1,3}){3}|\\[[0-9a-f:.]{2,45}(%[\\w.-]{1,32})?])"),
                    "a client as `lattice top --by client` prints it, such as \"web at 10.0.0.7\" or \"10.0.0.7\"");

    static final Shape SERVER_NAME =
            new Shape(
                    matching("[a-z0-9]([a-z0-9.-]{0,251}[a-z0-9])?"), "a host name in lower case");
    static final Shape ADDRESS =
            new Shape(
                    Shape::isAddress,
                    "a host:port that the other nodes can connect to, with a port from 1 to 65535");
    static final Shape URL = new Shape(Shape::isUrl, "http://host:port or https://host:port");

    boolean matches(String text) {
        return accepts.test(text);
    }

    private static Predicate<String> matching(String pattern) {
        return Pattern.compile(pattern).asMatchPredicate();
    }

    private static boolean isAddress(String text) {
        Address address = Address.parse(text);
        return address != null && !address.isWildcard();
    }

    private static boolean isUrl(String text) {
        try {
            URI uri = new URI(text);
            return ("http".equals(uri.getScheme()) || "https".equals(uri.getScheme()))
                    && !uri.isOpaque()
                    && uri.getRawPath().isEmpty()
                    && uri.getQuery() == null
                    && uri.getFragment() == null
                    && uri.getRawAuthority() != null
                    && Address.parse(uri.getRawAuthority()) != null;
        } catch (URISyntaxException e) {
            return false;
        }
    }
}
