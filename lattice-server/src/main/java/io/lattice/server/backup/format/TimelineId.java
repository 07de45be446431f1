package io.lattice.server.backup.format;

import io.lattice.proto.store.Residence;
import java.security.SecureRandom;
import java.util.HexFormat;
import java.util.List;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// Identifies one line of a tenant's revisions in a backup. A tenant begins another timeline
/// whenever its revisions may be used again, for example after a restore.
public record TimelineId(String tenant, String id) {

    private static final Pattern FORM = Pattern.compile("[0-9a-f]{16}");

    private static final String SOURCE = "backup ";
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

    /// Returns the timeline that a tenant imports or has imported, or null if there is none.
    public static @Nullable TimelineId importedBy(Residence residence) {
        String source = residence.getSource();
        int slash = source.indexOf('/');
        return source.startsWith(SOURCE) && slash > 0
                ? new TimelineId(
                        source.substring(SOURCE.length(), slash), source.substring(slash + 1))
                : null;
    }

    /// Returns the text by which a residence names this timeline as the source of its import.
    public String asSource() {
        return SOURCE + this;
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
