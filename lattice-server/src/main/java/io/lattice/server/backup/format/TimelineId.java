package io.lattice.server.backup.format;

import java.security.SecureRandom;
import java.util.HexFormat;
import java.util.List;
import java.util.regex.Pattern;

/// Identifies one line of a tenant's revisions in a backup. A tenant begins another timeline
/// whenever its revisions may be used again, for example after a restore.
public record TimelineId(String tenant, String id) {

    private static final Pattern FORM = Pattern.compile("[0-9a-f]{16}");

    private static final int ORDINAL_DIGITS = 4;
    private static final int ORDINAL_MAX = 0xffff;

    /// Returns a random id that sorts after those of a tenant's other timelines.
    public static String idAfter(List<TimelineId> others) {
        int ordinal = others.stream().mapToInt(TimelineId::ordinal).max().orElse(0) + 1;
        return HexFormat.of().toHexDigits((short) Math.min(ordinal, ORDINAL_MAX))
                + HexFormat.of()
                        .toHexDigits(new SecureRandom().nextLong())
                        .substring(ORDINAL_DIGITS);
    }

    /// Returns the number that orders a tenant's timelines. Times cannot, because clocks jump.
    public int ordinal() {
        return HexFormat.fromHexDigits(id, 0, ORDINAL_DIGITS);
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
