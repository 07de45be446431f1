#include "installation.h"

#include "glibc.h"
#include "text.h"
#include "trust.h"

#include <dirent.h>
#include <stdlib.h>
#include <string.h>

#define STANDARD_HOME "/opt/lattice"
#define SYSTEM_RUNTIMES "/usr/lib/jvm"

enum { REQUIRED_JAVA = 25, SEARCH_DEPTH = 3, SEARCH_ENTRIES_MAX = 20000 };

// The search of a copied program for the release that it was copied from.
struct search {
    uid_t program_owner;
    // How many more directory entries may be examined below the current place.
    int entries_left;
    // Why an installation was passed over, or an empty text.
    const char *refusal;
};

static const char *parent_of(const char *path) {
    const char *slash = strrchr(path, '/');
    return slash == NULL || slash == path ? "/" : format("%.*s", (int)(slash - path), path);
}

static bool has_file(const char *directory, const char *name) {
    char *path = format("%s/%s", directory, name);
    bool found = exists(path);
    free(path);
    return found;
}

static bool is_installation(const char *directory) {
    return has_file(directory, "lib/classpath");
}

// Returns the real path of an installation if only trusted users can change it, or else NULL.
static const char *if_trusted(struct search *search, const char *directory) {
    const char *home = realpath(directory, NULL);
    const char *untrusted = home == NULL ? directory : find_untrusted(home, search->program_owner);
    if (untrusted == NULL) {
        return home;
    }
    search->refusal =
        format(" %s is not used, because another user can change %s.", directory, untrusted);
    return NULL;
}

// The identifier is a file's name, so that nothing of a stranger's has to be opened.
static const char *if_same_build(struct search *search, const char *directory) {
    return has_file(directory, "lib/build-" BUILD_ID) ? if_trusted(search, directory) : NULL;
}

static const char *search_below(struct search *search, const char *path, int depth) {
    const char *home = if_same_build(search, path);
    if (home != NULL || depth == 0 || !is_trusted_directory(path, search->program_owner)) {
        return home;
    }
    DIR *directory = opendir(path);
    if (directory == NULL) {
        return NULL;
    }
    for (struct dirent *entry;
         home == NULL && search->entries_left-- > 0 && (entry = readdir(directory)) != NULL;) {
        if (entry->d_name[0] != '.' && (entry->d_type == DT_DIR || entry->d_type == DT_UNKNOWN)) {
            char *child = format("%s/%s", path, entry->d_name);
            home = search_below(search, child, depth - 1);
            free(child);
        }
    }
    closedir(directory);
    return home;
}

// Looks where releases are usually unpacked. Lasting places come first, and so do shallow ones.
static const char *find_same_build(struct search *search, const char *prefix) {
    const char *user_home = getenv("HOME");
    const char *places[] = {"/opt", "/usr/local", "/srv", user_home, prefix, "/var/tmp", "/tmp"};
    const char *home = if_same_build(search, STANDARD_HOME);
    for (int depth = 1; home == NULL && depth <= SEARCH_DEPTH; depth++) {
        for (size_t i = 0; home == NULL && i < COUNT(places); i++) {
            // Below the root directory lie /proc and every mounted file system.
            if (places[i] != NULL && !equals(places[i], "/")) {
                search->entries_left = SEARCH_ENTRIES_MAX;
                home = search_below(search, places[i], depth);
            }
        }
    }
    return home != NULL ? home : if_same_build(search, BUILD_HOME);
}

static const char *find_named(struct search *search, const char *named) {
    if (!is_installation(named)) {
        fail("LATTICE_HOME is %s, which is not a Lattice release: it has no lib/classpath. Set "
             "LATTICE_HOME to the directory of an unpacked release.",
             named);
    }
    const char *home = if_trusted(search, named);
    if (home == NULL) {
        fail("LATTICE_HOME:%s", search->refusal);
    }
    return home;
}

static const char *find_for_copy(const char *program, const char *prefix, const char *named) {
    struct stat status;
    struct search search = {read_status(program, &status, 0) ? status.st_uid : 0, 0, ""};
    const char *home = *named != '\0' ? find_named(&search, named) : find_same_build(&search, prefix);
    if (home != NULL) {
        return home;
    }
    if (!is_installation(STANDARD_HOME) || (home = if_trusted(&search, STANDARD_HOME)) == NULL) {
        fail("%s needs the rest of its Lattice release and cannot find it.%s Unpack the release as "
             "%s, name its directory in LATTICE_HOME, or replace this copy by a symbolic link to "
             "the program in the release's bin/.",
             program, search.refusal, STANDARD_HOME);
    }
    warn("%s was copied from a release that cannot be found, so it runs the different release in "
         "%s. To run its own release, set LATTICE_HOME to that release's directory.",
         program, home);
    return home;
}

const char *find_installation(const char *program) {
    const char *variable = getenv("LATTICE_HOME");
    const char *named = format("%s", variable == NULL ? "" : variable);
    // The node would take it for a misspelt configuration key.
    unsetenv("LATTICE_HOME");

    // Whoever can add a lib/ beside bin/ can also replace bin/, except in a sticky directory.
    const char *prefix = parent_of(parent_of(program));
    struct stat status;
    bool is_own = is_installation(prefix) && read_status(prefix, &status, 0) &&
                  (status.st_mode & S_ISVTX) == 0;
    return is_own ? prefix : find_for_copy(program, prefix, named);
}

// Returns the feature release of a Java runtime, or 0 if the directory holds none.
static int java_release(const char *directory) {
    static const char key[] = "JAVA_VERSION=\"";
    const char *description = read_file(format("%s/release", directory));
    const char *line = description == NULL ? NULL : strstr(description, key);
    if (line == NULL || !has_file(directory, "lib/server/libjvm.so")) {
        return 0;
    }
    int release = 0;
    for (const char *c = line + strlen(key); *c >= '0' && *c <= '9' && release < 1000; c++) {
        release = release * 10 + (*c - '0');
    }
    return release;
}

static const char *newest_system_java(void) {
    DIR *directory = opendir(SYSTEM_RUNTIMES);
    if (directory == NULL) {
        return NULL;
    }
    const char *newest = NULL;
    int newest_release = REQUIRED_JAVA - 1;
    for (struct dirent *entry; (entry = readdir(directory)) != NULL;) {
        const char *candidate = format(SYSTEM_RUNTIMES "/%s", entry->d_name);
        int release = java_release(candidate);
        if (release > newest_release) {
            newest = candidate;
            newest_release = release;
        }
    }
    closedir(directory);
    return newest;
}

// A quick build has no runtime, and its JDK may lie anywhere. Elsewhere, that path may be a stranger's.
static const char *java_of_build(const char *home) {
    const char *built = realpath(BUILD_HOME, NULL);
    bool in_place = built != NULL && equals(built, home);
    return in_place && java_release(BUILD_JAVA) >= REQUIRED_JAVA ? BUILD_JAVA : NULL;
}

const char *find_java(const char *home) {
    if (has_file(home, "runtime/lib/server/libjvm.so")) {
        return format("%s/runtime", home);
    }
    const char *named = getenv("JAVA_HOME");
    const char *java =
        named != NULL && java_release(named) >= REQUIRED_JAVA ? named : newest_system_java();
    if (java == NULL && (java = java_of_build(home)) == NULL) {
        fail("cannot find Java %d or newer in this installation's runtime/, in JAVA_HOME or under "
             SYSTEM_RUNTIMES ". Install it, or set JAVA_HOME to its directory.",
             REQUIRED_JAVA);
    }
    return java;
}
