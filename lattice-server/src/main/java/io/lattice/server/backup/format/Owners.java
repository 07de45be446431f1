package io.lattice.server.backup.format;

import com.google.common.collect.Comparators;
import io.lattice.server.backup.objects.ObjectStore;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// The listed notes that say which lives have owned a location, and which have asked for it. Immutable.
public final class Owners {

    /// The folder of the notes. No tenant can have this name.
    public static final String FOLDER = "_owner";

    private static final Pattern TERM =
            Notes.pattern("owner", Notes.NUMBER, Notes.ID, Notes.ID, "(began|returned|took)");
    private static final Pattern CLAIM =
            Notes.pattern("claim", Notes.NUMBER, Notes.ID, "(new|back)");
    private static final Pattern DENIAL = Notes.pattern("denial", Notes.ID, "([0-9a-f]{8})");
    private static final Pattern SETTINGS =
            Notes.pattern("settings", Notes.NUMBER, Notes.ID, Notes.NUMBER, Notes.NUMBER, Notes.ID);

    /// With more claims than this, the owner deletes those that no restore needs.
    private static final int CLAIMS_MAX = 100;

    /// How a life has become the owner.
    public enum Way {
        /// The location had no owner, or its owner was gone.
        BEGAN,
        /// The life had written here before, and the one that had succeeded it was gone. A life that
        /// succeeds such an owner without a restore has this way too.
        RETURNED,
        /// An administrator has decided it.
        TOOK
    }

    /// One period of ownership.
    ///
    /// @param parent the life whose timelines precede this life's, or empty
    private record Term(long number, String life, String parent, Way way, String note) {}

    /// A life's question whether the owner is still there.
    ///
    /// @param term the number of the term in which it was asked
    /// @param back whether the life has written to the location before
    public record Claim(long term, String life, boolean back, String id) {}

    /// What an owner has recorded of its configuration.
    ///
    /// @param poll how often it looks for claims
    /// @param keyId the key that encrypts the location, or empty
    public record Settings(String life, Duration retention, Duration poll, String keyId) {
        public Settings withRetention(Duration other) {
            return new Settings(life, other, poll, keyId);
        }
    }

    private final List<String> names;
    private final List<Term> terms;
    private final List<Claim> claims;
    private final Set<String> deniedIds;
    private final NavigableMap<Long, Settings> settings = new TreeMap<>();

    private Owners(List<String> names) {
        this.names = names;
        // If two lives have begun the same term, all readers agree on the winner.
        this.terms =
                Notes.matching(names, TERM)
                        .map(Owners::term)
                        .sorted(
                                Comparator.comparingLong(Term::number)
                                        .thenComparing(Term::way)
                                        .thenComparing(Term::life))
                        .toList();
        this.claims = Notes.matching(names, CLAIM).map(Owners::claim).toList();
        this.deniedIds =
                Notes.matching(names, DENIAL)
                        .map(parts -> parts.group(2))
                        .collect(Collectors.toSet());
        Notes.matching(names, SETTINGS)
                .forEach(parts -> settings.put(Long.parseLong(parts.group(1)), settings(parts)));
    }

    private static Term term(Matcher parts) {
        return new Term(
                Long.parseLong(parts.group(1)),
                parts.group(2),
                Notes.id(parts.group(3)),
                Way.valueOf(parts.group(4).toUpperCase(Locale.ROOT)),
                parts.group());
    }

    private static Claim claim(Matcher parts) {
        return new Claim(
                Long.parseLong(parts.group(1)),
                parts.group(2),
                parts.group(3).equals("back"),
                parts.group(4));
    }

    private static Settings settings(Matcher parts) {
        return new Settings(
                parts.group(2),
                Duration.ofMillis(Long.parseLong(parts.group(3))),
                Duration.ofMillis(Long.parseLong(parts.group(4))),
                Notes.id(parts.group(5)));
    }

    /// Returns the notes of a location that has none.
    public static Owners none() {
        return new Owners(List.of());
    }

    /// Lists the notes of a location.
    public static Owners list(ObjectStore store) throws IOException {
        List<String> names = new ArrayList<>();
        store.list(FOLDER, "", entry -> names.add(entry.name()));
        names.sort(null);
        return new Owners(names);
    }

    /// Returns the life that owns the location, or an empty string if none does.
    public String owner() {
        return terms.isEmpty() ? "" : terms.getLast().life;
    }

    /// Returns the path of the note that names the owner. There must be an owner.
    public String ownerNote() {
        return FOLDER + "/" + terms.getLast().note;
    }

    private long termNumber() {
        return terms.isEmpty() ? 0 : terms.getLast().number;
    }

    /// Returns whether the present owner has come in a given way.
    public boolean cameBy(Way way) {
        return !terms.isEmpty() && terms.getLast().way == way;
    }

    /// Returns all lives that have owned the location, the first one first.
    public List<String> lives() {
        return terms.stream().map(Term::life).distinct().toList();
    }

    /// Returns the owners that are neither a given life nor among its predecessors.
    public Set<String> besides(String life) {
        Set<String> others = new HashSet<>(lives());
        Map<String, String> parents = new HashMap<>();
        terms.forEach(term -> parents.putIfAbsent(term.life, term.parent));
        String next = life;
        while (others.remove(next)) {
            next = parents.getOrDefault(next, "");
        }
        return others;
    }

    /// Returns the newest life that the owner has got the location back from, or else the newest of all.
    public String replacement() {
        Set<String> displaced = cameBy(Way.RETURNED) ? besides(owner()) : Set.of();
        return lives().reversed().stream()
                .filter(displaced::contains)
                .findFirst()
                .orElseGet(lives()::getLast);
    }

    /// Returns whether an administrator has given the location away since a life last owned it.
    public boolean wasTakenFrom(String life) {
        return terms.reversed().stream()
                .takeWhile(term -> !term.life.equals(life))
                .anyMatch(term -> term.way == Way.TOOK);
    }

    /// Returns the lives that the present owner has succeeded although they were not dead.
    public List<String> contenders() {
        return claims.stream().filter(this::contends).map(Claim::life).distinct().toList();
    }

    private boolean contends(Claim claim) {
        return claim.back && claim.term == termNumber();
    }

    /// Returns the claims of a life, in all terms.
    public List<Claim> claimsOf(String life) {
        return claims.stream().filter(claim -> claim.life.equals(life)).toList();
    }

    /// Returns whether a claim is stored, and is addressed to the present owner.
    public boolean isCurrent(Claim claim) {
        return claim.term == termNumber() && claims.contains(claim);
    }

    public boolean isDenied(Claim claim) {
        return deniedIds.contains(claim.id);
    }

    /// Returns the newest settings of a life, or else the newest of any life, or else null.
    public @Nullable Settings settingsOf(String life) {
        return settings.descendingMap().values().stream()
                .filter(found -> found.life.equals(life))
                .findFirst()
                .orElse(settings.isEmpty() ? null : settings.lastEntry().getValue());
    }

    /// Returns the longest retention of the owner, of its contenders and of a configuration. It is zero if there is none.
    ///
    /// @param configured zero if there is no configuration
    public Duration retention(Duration configured) {
        return Stream.concat(Stream.of(owner()), contenders().stream())
                .map(this::settingsOf)
                .filter(Objects::nonNull)
                .map(Settings::retention)
                .reduce(configured, Comparators::max);
    }

    /// Begins the next term, and returns the random part of its note.
    ///
    /// @param parent the life whose timelines precede this life's; it counts only in a life's first term
    public String writeTerm(ObjectStore store, String life, String parent, Way way)
            throws IOException {
        return Notes.write(
                store,
                FOLDER,
                "owner",
                termNumber() + 1,
                life,
                parent,
                way.name().toLowerCase(Locale.ROOT));
    }

    /// Records the owner's settings.
    public void writeSettings(ObjectStore store, Settings next) throws IOException {
        long number = settings.isEmpty() ? 1 : settings.lastKey() + 1;
        var _ =
                Notes.write(
                        store,
                        FOLDER,
                        "settings",
                        number,
                        next.life,
                        next.retention.toMillis(),
                        next.poll.toMillis(),
                        next.keyId);
    }

    /// Asks the present owner whether it is still there.
    public Claim writeClaim(ObjectStore store, String life, boolean back) throws IOException {
        return new Claim(
                termNumber(),
                life,
                back,
                Notes.write(store, FOLDER, "claim", termNumber(), life, back ? "back" : "new"));
    }

    /// Records that a claim has met a living owner.
    public static void deny(ObjectStore store, Claim claim) throws IOException {
        var _ = Notes.write(store, FOLDER, "denial", claim.life, claim.id);
    }

    /// Returns the claims that the owner has yet to deny.
    public List<Claim> open() {
        return claims.stream()
                .filter(claim -> claim.term == termNumber() && !isDenied(claim))
                .toList();
    }

    /// Returns the claims to delete, so that the listing stays short.
    public List<Claim> surplus() {
        return claims.size() <= CLAIMS_MAX
                ? List.of()
                : claims.stream()
                        .filter(claim -> !contends(claim))
                        .limit(claims.size() - CLAIMS_MAX)
                        .toList();
    }

    /// Deletes a claim, and then its denials.
    public void delete(ObjectStore store, Claim claim) throws IOException {
        delete(store, claim.life, claim.id);
    }

    /// Deletes a life's note with a given random part, and then the notes that refer to it.
    public void delete(ObjectStore store, String life, String random) throws IOException {
        for (String name : names) {
            if (name.contains(life) && name.contains("-" + random)) {
                store.delete(FOLDER + "/" + name);
            }
        }
    }
}
