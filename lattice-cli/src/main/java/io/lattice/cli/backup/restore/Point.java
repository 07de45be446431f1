package io.lattice.cli.backup.restore;

import com.google.common.base.Strings;
import io.lattice.proto.store.ClockSetback;
import io.lattice.server.backup.format.ObjectName;
import io.lattice.statemachine.mvcc.ClockSetbacks;
import java.io.IOException;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// An exact place in a timeline: a revision within or at the end of the objects with a sequence.
/// Restoring a point gives the same state whenever it is done, which a [RestoreTarget] does not.
record Point(long sequence, long revision) {

    private static final Pattern FORM =
            Pattern.compile(
                    "(\\d{1,18})-(\\d{1,19})(?: setback (\\d{1,18})-(\\d{1,18})-(\\d{1,18}))?(?: stopped (\\d{1,18}))?(?: follows (.+))?");

    static Point endOf(ObjectName name) {
        return new Point(name.sequence(), name.revision());
    }

    /// Parses what [#toString] or [#asPosition] has printed.
    static Point parse(String text) throws IOException {
        Matcher parts = FORM.matcher(text);
        if (!parts.matches()) {
            throw new IOException(
                    "cannot continue the import into this tenant: its recorded position \"%s\" is not a position in a backup. Pass a tenant that has never been used to --into."
                            .formatted(text));
        }
        return new Point(Long.parseLong(parts.group(1)), Long.parseLong(parts.group(2)));
    }

    /// Returns this point as a standby's position. It includes what a promotion has to know, because that may be unable to
    /// read the backup.
    ///
    /// @param setbacks those of the source's clocks, which are merged into one period
    /// @param followedSource the name of the etcd that the tenant follows, or empty
    String asPosition(List<ClockSetback> setbacks, String followedSource) {
        String period =
                setbacks.stream()
                        .reduce(ClockSetbacks::merged)
                        .map(all ->
                                " setback %s-%s-%s"
                                        .formatted(
                                                all.getFirstSecond(),
                                                all.getLastSecond(),
                                                all.getMarkedSecond()))
                        .orElse("");
        return this + period + (followedSource.isEmpty() ? "" : " follows " + followedSource);
    }

    /// Returns the name of the etcd that [#asPosition] has recorded, or an empty string.
    static String followedSourceOf(String position) {
        Matcher parts = FORM.matcher(position);
        return parts.matches() ? Strings.nullToEmpty(parts.group(7)) : "";
    }

    /// Returns a position that also says when the original was last found to take no writes.
    ///
    /// @param second that time, or 0 if it takes writes
    static String withStoppedSecond(String position, long second) {
        String followed = followedSourceOf(position);
        return position.replaceFirst(" (stopped|follows) .*", "")
                + (second == 0 ? "" : " stopped " + second)
                + (followed.isEmpty() ? "" : " follows " + followed);
    }

    /// Returns the time that [#withStoppedSecond] has recorded, or 0.
    static long stoppedSecondOf(String position) {
        Matcher parts = FORM.matcher(position);
        return parts.matches() && parts.group(6) != null ? Long.parseLong(parts.group(6)) : 0;
    }

    /// Returns the setback that [#asPosition] has recorded, if there is one.
    static List<ClockSetback> setbacksOf(String position) {
        Matcher parts = FORM.matcher(position);
        if (!parts.matches() || parts.group(3) == null) {
            return List.of();
        }
        return List.of(
                ClockSetback.newBuilder()
                        .setFirstSecond(Long.parseLong(parts.group(3)))
                        .setLastSecond(Long.parseLong(parts.group(4)))
                        .setMarkedSecond(Long.parseLong(parts.group(5)))
                        .build());
    }

    /// Returns whether an object has this point's state, or leads to it.
    boolean isIn(ObjectName name) {
        return name.sequence() == sequence
                && (name.revision() == revision
                        || (name instanceof ObjectName.Segment segment
                                && segment.first() <= revision
                                && revision <= segment.revision()));
    }

    @Override
    public String toString() {
        return sequence + "-" + revision;
    }
}
