package io.lattice.server.backup.format;

import java.security.SecureRandom;
import java.util.HexFormat;
import java.util.regex.Pattern;

/// Identifies one line of a tenant's revisions in a backup. A tenant begins another timeline
/// whenever its revisions may be used again, for example after a restore.
public record TimelineId(String tenant, String id) {

    private static final Pattern FORM = Pattern.compile("[0-9a-f]{16}");

    /// Returns an id that no timeline has yet.
    public static String randomId() {
        return HexFormat.of().toHexDigits(new SecureRandom().nextLong());
    }

    static boolean isId(String name) {
        return FORM.matcher(name).matches();
    }

    /// Returns the path of one of the timeline's objects.
    public String path(ObjectName name) {
        return this + "/" + name;
    }

    /// Returns the path of the timeline's folder.
    @Override
    public String toString() {
        return tenant + "/" + id;
    }
}
