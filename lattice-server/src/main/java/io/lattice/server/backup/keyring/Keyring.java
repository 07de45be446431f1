package io.lattice.server.backup.keyring;

import io.lattice.raft.files.TextFiles;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// The keys that may decrypt, and the active one that encrypts. Immutable. The text form is:
///
///     lattice-keyring 1
///     key ID SECRET
///     active ID
///
/// The id of a key also checks its secret. The active key is written last, so that a text that was
/// cut short is invalid. An edit changes one line, and keeps the comments.
public final class Keyring {

    /// The limit on the text. It is enough for 700 keys.
    static final int BYTES_MAX = 64 << 10;

    private static final String FORMAT = "1";
    private static final String FIRST_LINE = "lattice-keyring " + FORMAT;
    private static final String ID = "([0-9a-f]{" + 2 * Key.ID_BYTES + "})";

    private static final Pattern FORMAT_LINE = Pattern.compile("lattice-keyring (\\d{1,9})");
    private static final Pattern KEY_LINE =
            Pattern.compile("key " + ID + " ([0-9a-f]{" + 2 * Key.BYTES + "})");
    private static final Pattern ACTIVE_LINE = Pattern.compile("active " + ID);

    /// What editors and clipboards put into a text without showing it.
    private static final Pattern INVISIBLE = Pattern.compile("[\\p{Cf}\\x00\\x1a]");

    private static final Pattern BLANKS = Pattern.compile("[\\s\\p{Z}]+");

    private final KeyringSource source;
    private final List<String> lines;
    private final Map<String, Key> keys = new LinkedHashMap<>();
    private final Key active;

    private Keyring(KeyringSource source, List<String> lines) throws KeyringException {
        this.source = source;
        this.lines = lines;
        boolean begun = false;
        String activeId = null;
        for (int number = 1; number <= lines.size(); number++) {
            String words = words(lines.get(number - 1));
            if (words.isEmpty()) {
                continue;
            }
            Matcher activeLine = ACTIVE_LINE.matcher(words);
            if (!begun) {
                requireFormat(source, words, number);
                begun = true;
            } else if (!activeLine.matches()) {
                Key key = parseKey(source, words, number);
                keys.put(key.id(), key);
            } else if (activeId == null) {
                activeId = activeLine.group(1);
            } else {
                throw new KeyringException(
                        source,
                        "line %d names a second active key. Keep only one \"active\" line."
                                .formatted(number));
            }
        }
        if (keys.isEmpty()) {
            throw new KeyringException(
                    source,
                    "it contains no key. Use a keyring that `lattice keyring add` has created.");
        }
        if (activeId == null) {
            throw new KeyringException(
                    source,
                    "it names no active key, and may be truncated. A complete keyring ends with the line \"active ID\".");
        }
        Key named = keys.get(activeId);
        if (named == null) {
            throw new KeyringException(
                    source,
                    "the active key %s is not among its keys (%s)"
                            .formatted(activeId, listed(keys)));
        }
        this.active = named;
    }

    /// Parses a keyring in any usual encoding, and with any line ends.
    static Keyring parse(KeyringSource source, byte[] content) throws KeyringException {
        if (content.length > BYTES_MAX) {
            throw new KeyringException(
                    source,
                    "it has more than %d bytes, which is too large for a keyring"
                            .formatted(BYTES_MAX));
        }
        String text;
        try {
            text = TextFiles.decode(content, StandardCharsets.UTF_8);
        } catch (CharacterCodingException notUnicode) {
            // Only comments can depend on the encoding.
            text = new String(content, StandardCharsets.ISO_8859_1);
        }
        return new Keyring(source, INVISIBLE.matcher(text).replaceAll("").lines().toList());
    }

    /// Returns a keyring with one random key.
    static Keyring create(KeyringSource source) throws KeyringException {
        Key key = Key.random();
        return new Keyring(
                source,
                List.of(
                        "# Secret. Without these keys, nobody can restore the backups that they encrypt.",
                        FIRST_LINE,
                        line(key),
                        "active " + key.id()));
    }

    /// Returns a line in lower case, with single spaces and without its comment.
    private static String words(String line) {
        int comment = line.indexOf('#');
        return BLANKS.matcher(comment < 0 ? line : line.substring(0, comment))
                .replaceAll(" ")
                .strip()
                .toLowerCase(Locale.ROOT);
    }

    private static void requireFormat(KeyringSource source, String words, int number)
            throws KeyringException {
        Matcher format = FORMAT_LINE.matcher(words);
        if (!format.matches()) {
            throw new KeyringException(
                    source,
                    "line %d is not \"%s\", which every keyring begins with"
                            .formatted(number, FIRST_LINE));
        }
        if (!format.group(1).equals(FORMAT)) {
            throw new KeyringException(
                    source,
                    "it has format %s, but this version of Lattice reads only format %s"
                            .formatted(format.group(1), FORMAT));
        }
    }

    private static Key parseKey(KeyringSource source, String words, int number)
            throws KeyringException {
        Matcher line = KEY_LINE.matcher(words);
        if (!line.matches()) {
            throw new KeyringException(
                    source,
                    "line %d is malformed: expected \"key ID SECRET\" or \"active ID\", with %d hexadecimal digits as ID and %d as SECRET"
                            .formatted(number, 2 * Key.ID_BYTES, 2 * Key.BYTES));
        }
        Key key = Key.ofHex(line.group(2));
        if (!key.id().equals(line.group(1))) {
            throw new KeyringException(
                    source,
                    "the key on line %d is damaged: its secret does not match its ID. Restore the keyring from a copy."
                            .formatted(number));
        }
        return key;
    }

    private static String line(Key key) {
        return "key " + key.id() + " " + key.secretHex();
    }

    private static String listed(Map<String, Key> keys) {
        return String.join(", ", keys.keySet());
    }

    /// Returns the ids of all keys. A key that was added later comes later.
    public List<String> ids() {
        return List.copyOf(keys.keySet());
    }

    /// Returns the id of the key that encrypts.
    public String activeId() {
        return active.id();
    }

    /// Returns the id that a user has typed, in its usual spelling.
    ///
    /// @throws KeyringException if no key has that id
    public String requireId(String typed) throws KeyringException {
        String id = words(typed);
        if (!keys.containsKey(id)) {
            // Any other text may be a secret that was pasted by mistake.
            throw new KeyringException(
                    source,
                    "there is no key %s. The keyring has these keys: %s."
                            .formatted(id.matches(ID) ? id : "with that ID", listed(keys)));
        }
        return id;
    }

    /// Returns this keyring with one more random key, which is not active.
    public Keyring withRandomKey() throws KeyringException {
        List<String> edited = new ArrayList<>(lines);
        String activeLine = edited.remove(activeIndex());
        edited.add(line(Key.random()));
        edited.add(activeLine);
        return parse(source, text(edited));
    }

    /// Returns this keyring with another active key.
    public Keyring withActive(String id) throws KeyringException {
        List<String> edited = new ArrayList<>(lines);
        edited.set(activeIndex(), "active " + requireId(id));
        return parse(source, text(edited));
    }

    /// Returns this keyring without a key.
    ///
    /// @throws KeyringException if that key is unknown or active
    public Keyring without(String id) throws KeyringException {
        String known = requireId(id);
        if (known.equals(activeId())) {
            throw new KeyringException(
                    source,
                    "key %s is the active key, and cannot be removed. First make another key active with `lattice encryption use`."
                            .formatted(known));
        }
        List<String> edited = new ArrayList<>(lines);
        edited.removeIf(line -> words(line).startsWith("key " + known));
        return parse(source, text(edited));
    }

    private int activeIndex() {
        return lines.stream().map(Keyring::words).toList().indexOf("active " + activeId());
    }

    Key active() {
        return active;
    }

    @Nullable Key key(String id) {
        return keys.get(id);
    }

    /// Returns the text form, which contains the secrets.
    byte[] text() {
        return text(lines);
    }

    private static byte[] text(List<String> lines) {
        return (String.join("\n", lines) + "\n").getBytes(StandardCharsets.UTF_8);
    }
}
