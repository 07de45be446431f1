package io.lattice.server.backup.format;

import io.lattice.server.backup.objects.ObjectStore;
import io.lattice.server.backup.objects.Upload;
import java.io.IOException;
import java.util.HexFormat;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/// Writes and recognizes notes. A note is an empty object of which only the name counts, so a node needs
/// no right to read, and a command needs no keyring. The name ends with a random part.
final class Notes {

    /// The pattern of a life's, a timeline's or a key's id, as one group.
    static final String ID = "([0-9a-f]{16})";

    /// The pattern of a number, as one group.
    static final String NUMBER = "(\\d{1,18})";

    /// Stands for an empty id.
    private static final String NONE = "0".repeat(16);

    private Notes() {}

    /// Returns the pattern of a name with these parts. Its last group is the random part.
    static Pattern pattern(String... parts) {
        return Pattern.compile(String.join("-", parts) + "-([0-9a-f]{8})");
    }

    /// Returns a matcher for each name that has a pattern.
    static Stream<Matcher> matching(List<String> names, Pattern pattern) {
        return names.stream().map(pattern::matcher).filter(Matcher::matches);
    }

    /// Returns an id that may be empty.
    static String id(String part) {
        return part.equals(NONE) ? "" : part;
    }

    /// Writes a note, and returns its random part.
    static String write(ObjectStore store, String folder, Object... parts) throws IOException {
        StringBuilder path = new StringBuilder(folder).append('/');
        for (Object part : parts) {
            path.append(part.equals("") ? NONE : part).append('-');
        }
        String random = random();
        try (Upload upload = store.create(path + random)) {
            upload.commit();
        }
        return random;
    }

    static String random() {
        return HexFormat.of().toHexDigits(ThreadLocalRandom.current().nextInt());
    }
}
