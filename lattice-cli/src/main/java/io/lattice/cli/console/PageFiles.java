package io.lattice.cli.console;

import com.google.protobuf.ByteString;
import io.lattice.server.observability.BuildVersion;
import java.io.IOException;
import java.io.InputStream;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// Finds the files of the page among the resources. Only plain names are looked up, so no path leads to
/// another resource.
final class PageFiles {
    private static final Pattern OWN =
            Pattern.compile("/(?:[a-z]+/)?[a-z0-9_-]+\\.(html|js|css|svg|md)");

    private static final String HTM =
            "/META-INF/resources/_static/htm/" + BuildVersion.of("htm") + "/";
    private static final String PREACT =
            "/META-INF/resources/webjars/preact/" + BuildVersion.of("preact") + "/";
    private static final String UPLOT =
            "/META-INF/resources/webjars/uplot/" + BuildVersion.of("uplot") + "/dist/";
    private static final Map<String, String> LIBRARIES =
            Map.of(
                    "/vendor/htm.js",
                    HTM + "dist/htm.module.js",
                    "/vendor/preact.js",
                    PREACT + "dist/preact.module.js",
                    "/vendor/preact-hooks.js",
                    PREACT + "hooks/dist/hooks.module.js",
                    "/vendor/uplot.js",
                    UPLOT + "uPlot.esm.js",
                    "/vendor/uplot.css",
                    UPLOT + "uPlot.min.css");

    record PageFile(String contentType, ByteString content) {}

    private PageFiles() {}

    /// Returns the file at the path of a URL, or null if there is none.
    static @Nullable PageFile at(String path) throws IOException {
        String name = path.equals("/") ? "/index.html" : path;
        Matcher own = OWN.matcher(name);
        if (!own.matches()) {
            return null;
        }
        try (InputStream in =
                PageFiles.class.getResourceAsStream(LIBRARIES.getOrDefault(name, "page" + name))) {
            return in == null
                    ? null
                    : new PageFile(contentType(own.group(1)), ByteString.readFrom(in));
        }
    }

    private static String contentType(String extension) {
        return switch (extension) {
            case "js" -> "text/javascript; charset=utf-8";
            case "md" -> "text/plain; charset=utf-8";
            case "svg" -> "image/svg+xml";
            default -> "text/" + extension + "; charset=utf-8";
        };
    }
}
