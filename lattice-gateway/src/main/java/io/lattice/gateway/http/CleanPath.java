package io.lattice.gateway.http;

import io.netty.handler.codec.http.QueryStringDecoder;
import java.util.ArrayDeque;
import java.util.Deque;
import org.jspecify.annotations.Nullable;

/// Normalizes request paths that have empty, `.` or `..` segments. Clients produce such paths when
/// they append a path to a URL that ends with a slash. etcd redirects them to the normalized path,
/// and so does Lattice.
final class CleanPath {
    private CleanPath() {}

    /// Returns the redirect target for a request.
    ///
    /// @return the normalized path with the query, or null if the path is already normalized
    static @Nullable String of(QueryStringDecoder target) {
        String path = target.rawPath();
        if (!path.startsWith("/") || !(path.contains("//") || path.contains("/."))) {
            return null;
        }
        Deque<String> parts = new ArrayDeque<>();
        for (String part : path.split("/", -1)) {
            switch (part) {
                case "", "." -> {
                    // Skip the segment.
                }
                case ".." -> parts.pollLast();
                default -> parts.addLast(part);
            }
        }
        String end = path.endsWith("/") && !parts.isEmpty() ? "/" : "";
        String clean = "/" + String.join("/", parts) + end;
        if (clean.equals(path)) {
            return null;
        }
        String query = target.rawQuery();
        return query.isEmpty() ? clean : clean + "?" + query;
    }
}
