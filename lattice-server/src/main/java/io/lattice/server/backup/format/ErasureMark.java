package io.lattice.server.backup.format;

import io.lattice.server.backup.objects.ObjectStore;
import io.lattice.server.backup.objects.Upload;
import io.lattice.server.time.Moments;
import java.io.IOException;
import java.time.DateTimeException;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// The record that a tenant was erased. It is an object in the tenant's folder, of which only the
/// name counts. Without it, a backup could not tell an erased tenant from an idle one.
///
/// @param timeline the timeline that the tenant had
/// @param second when the tenant was erased
public record ErasureMark(TimelineId timeline, long second) {

    /// How much later than its mark a timeline may end. Only versions up to 0.4.0 write on beyond that, because a leader
    /// now leaves a timeline that has a mark.
    private static final long LATE_SECONDS_MAX = 300;

    private static final Pattern NAME =
            Pattern.compile("erased-(?<timeline>[0-9a-f]{16})-(?<time>\\d{8}T\\d{6}Z)");

    /// Returns the erasures of the tenants that had a name, oldest first.
    public static List<ErasureMark> list(ObjectStore store, String tenant) throws IOException {
        return TenantFolder.list(store, tenant).erasures();
    }

    static @Nullable ErasureMark parse(String tenant, String name) {
        Matcher parts = NAME.matcher(name);
        if (!parts.matches()) {
            return null;
        }
        try {
            return new ErasureMark(
                    new TimelineId(tenant, parts.group("timeline")),
                    Spelling.second(parts.group("time")));
        } catch (DateTimeException notAName) {
            return null;
        }
    }

    public void write(ObjectStore store) throws IOException {
        try (Upload upload = store.create(path())) {
            upload.commit();
        }
    }

    public String path() {
        return "%s/erased-%s-%s".formatted(timeline.tenant(), timeline.id(), Spelling.time(second));
    }

    /// Returns whether a timeline is the erased tenant's last one, or had ended before that. A
    /// timeline that went on is not ended: a copy of its cluster has made the erasure.
    public boolean ends(Timeline other) {
        long end = other.objects().last().second();
        return other.id().equals(timeline)
                ? end <= second + LATE_SECONDS_MAX
                : other.id().ordinal() < timeline.ordinal() && end <= second;
    }

    /// Says what has happened, for an operator.
    public String describe() {
        return "tenant %s was erased at %s, in timeline %s"
                .formatted(timeline.tenant(), Moments.format(second), timeline.id());
    }
}
