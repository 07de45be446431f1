package io.lattice.server.backup.format;

import io.lattice.server.backup.objects.ObjectStore;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// Names each timeline outside its tenant's folder. Without that, a backup that has lost a whole folder would
/// look like that of a tenant without data.
public final class TimelineRoster {
    private static final String FOLDER = Owners.FOLDER + "/timelines";
    private static final Pattern NAME = Notes.pattern(Notes.ID, "([^.].*)");

    private TimelineRoster() {}

    static void add(ObjectStore store, TimelineId timeline) throws IOException {
        var _ = Notes.write(store, FOLDER, timeline.id(), timeline.tenant());
    }

    static void remove(ObjectStore store, TimelineId timeline) throws IOException {
        for (Matcher note : notes(store)) {
            if (timeline.equals(new TimelineId(note.group(2), note.group(1)))) {
                store.delete(FOLDER + "/" + note.group());
            }
        }
    }

    /// Returns the tenants whose folders are gone, sorted.
    ///
    /// @param present tenants that are known to have a folder
    public static List<String> lostTenants(ObjectStore store, List<String> present)
            throws IOException {
        Set<String> named = new TreeSet<>();
        notes(store).forEach(note -> named.add(note.group(2)));
        present.forEach(named::remove);
        List<String> lost = new ArrayList<>();
        for (String tenant : named) {
            // A timeline that has just begun has a note in its tenant's folder, but no objects yet.
            if (names(store, tenant).isEmpty()) {
                lost.add(tenant);
            }
        }
        return lost;
    }

    /// Describes the loss of some tenants' folders.
    public static String describe(List<String> lost) {
        return "the backup has lost the whole folder of tenant %s: entries in its folder %s show that data was saved there"
                .formatted(String.join(", ", lost), FOLDER);
    }

    private static List<Matcher> notes(ObjectStore store) throws IOException {
        return Notes.matching(names(store, FOLDER), NAME).toList();
    }

    private static List<String> names(ObjectStore store, String folder) throws IOException {
        List<String> names = new ArrayList<>();
        store.list(folder, "", entry -> names.add(entry.name()));
        return names;
    }
}
