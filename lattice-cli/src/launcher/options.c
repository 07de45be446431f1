#include "options.h"

#include "budget.h"
#include "glibc.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#define BLANKS " \t\r\n"

static const char *const COLLECTORS[] = {
    "-XX:+UseG1GC",         "-XX:+UseParallelGC", "-XX:+UseSerialGC",
    "-XX:+UseShenandoahGC", "-XX:+UseZGC",        "-XX:+UseEpsilonGC",
};
// Another collector would take this option of G1 as permission to spend half the time collecting.
static const char *const G1_TUNING[] = {"-XX:GCTimeRatio=*"};
static const char *const CACHE_OPTIONS[] = {"-XX:AOT*", "-Xshare:*", "-XX:SharedArchiveFile=*"};

// These commands may work through much data. The others end soon or mostly wait for a cluster, so the
// optimizing compiler would take 40 % of their CPU time. They have their own class cache, because the
// JVM loads every class of a cache when it starts. An argument file may name any command.
static const char *const HEAVY_COMMANDS[] = {
    "backup", "undo", "migrate", "snapshot", "recover", "force", "check-takeover", "@*",
};

// The command `java` handles these options itself, and the JVM would refuse them.
static const char *const COMMAND_OPTIONS[] = {
    "-client", "-server", "-showversion", "--show-version", "-version", "-Xdiag", "-XshowSettings*",
};

static const char *read_required(const char *path) {
    const char *text = read_file(path);
    if (text == NULL) {
        fail("cannot read %s: %s", path, strerror(errno));
    }
    return text;
}

// Appends the words of a line up to its comment. As for the command `java`, quotes protect blanks and `#`.
static void append_line(struct words *options, const char *line) {
    char *word = format("%s", line);
    size_t length = 0;
    char quote = '\0';
    for (bool ends = false; !ends; line++) {
        ends = *line == '\0' || (quote == '\0' && *line == '#');
        if (ends || (quote == '\0' && strchr(BLANKS, *line) != NULL)) {
            if (length > 0) {
                append(options, format("%.*s", (int)length, word));
            }
            length = 0;
        } else if (quote == '\0' && (*line == '"' || *line == '\'')) {
            quote = *line;
        } else if (*line == quote) {
            quote = '\0';
        } else {
            word[length++] = *line;
        }
    }
    free(word);
}

// Appends a file's words. An editor may have added a byte-order mark.
static void append_file(struct words *options, const char *path) {
    static const char mark[] = "\xEF\xBB\xBF";
    const char *text = read_required(path);
    struct words lines = split(starts_with(text, mark) ? text + strlen(mark) : text, "\n");
    for (size_t i = 0; i < lines.count; i++) {
        append_line(options, lines.items[i]);
    }
}

static struct words given_options(void) {
    const char *variable = getenv("LATTICE_JAVA_OPTS");
    struct words words = split(variable == NULL ? "" : variable, BLANKS);
    struct words options = {0};
    for (size_t i = 0; i < words.count; i++) {
        if (words.items[i][0] == '@') {
            append_file(&options, words.items[i] + 1);
        } else {
            append(&options, words.items[i]);
        }
    }
    return options;
}

// Appends options that are written for the command `java`, in the form that the JVM takes.
static void append_translated(struct words *options, struct words written, bool with_collector) {
    for (size_t i = 0; i < written.count; i++) {
        const char *option = written.items[i];
        bool value_follows = starts_with(option, "--") && strchr(option, '=') == NULL &&
                             i + 1 < written.count && written.items[i + 1][0] != '-';
        if (matches_any(option, COMMAND_OPTIONS, COUNT(COMMAND_OPTIONS))) {
            warn("the Java option %s has no effect, so remove it", option);
        } else if (value_follows) {
            append(options, format("%s=%s", option, written.items[++i]));
        } else if (with_collector || !(matches_any(option, COLLECTORS, COUNT(COLLECTORS)) ||
                                       matches_any(option, G1_TUNING, COUNT(G1_TUNING)))) {
            append(options, option);
        }
    }
}

static void append_class_cache(struct words *options, const char *cache) {
    append(options, format("-XX:AOTCache=%s", cache));
    // Java would take machine code from the cache without checking that this processor can run it.
    append(options, "-XX:+UnlockDiagnosticVMOptions");
    append(options, "-XX:-AOTAdapterCaching");
    append(options, "-XX:-AOTStubCaching");
    // At a random address, every page of the cache would have to be rewritten at each start.
    append(options, "-XX:ArchiveRelocationMode=0");
    // ClassCacheCheck reports an unused cache in the node's log.
    append(options, "-Xlog:aot*=off");
    append(options, "-Dlattice.classCache=true");
}

// The JVM leaves the class cache aside if the jars have another time, as after cp -r.
static void check_time(const char *home, const char *jar) {
    struct stat status;
    if (read_status(format("%s/lib/%s", home, jar), &status, 0) && status.st_mtime != JARS_TIME) {
        warn("starting without the class cache, which takes longer, because the modification time "
             "of the jar files has changed. To fix it, run: touch -d @%d %s/lib/*.jar",
             JARS_TIME, home);
    }
}

static const char *class_path_option(const char *home, struct words jars) {
    char *option = format("-Djava.class.path=");
    for (size_t i = 0; i < jars.count; i++) {
        char *longer = format("%s%s%s/lib/%s", option, i == 0 ? "" : ":", home, jars.items[i]);
        free(option);
        option = longer;
    }
    return option;
}

struct words jvm_options(const char *home, const char *java_home, struct words arguments,
                         bool starts_node) {
    struct words given = given_options();
    struct words configured = {0};
    append_file(&configured, format("%s/config/jvm.options", home));
    // In a fixed order, as the class cache needs it.
    struct words jars = split(read_required(format("%s/lib/classpath", home)), "\r\n");
    if (jars.count == 0) {
        fail("%s/lib/classpath lists no jar files. Install Lattice again.", home);
    }

    struct words options = {0};
    // Otherwise the JVM looks for .hotspotrc and .hotspot_compiler in the working directory.
    append(&options, "-XX:Flags=/dev/null");
    append(&options, "-XX:CompileCommandFile=/dev/null");
    append_translated(&options, configured, !has_any(given, COLLECTORS, COUNT(COLLECTORS)));

    // The cache belongs to the runtime that it was made with.
    bool light = !starts_node && !has_any(arguments, HEAVY_COMMANDS, COUNT(HEAVY_COMMANDS));
    const char *cache = format("%s/lib/%s.aot", home, light ? "commands" : "lattice");
    if (exists(cache) && equals(java_home, format("%s/runtime", home)) &&
        !has_any(given, CACHE_OPTIONS, COUNT(CACHE_OPTIONS))) {
        append_class_cache(&options, cache);
        if (starts_node) {
            check_time(home, jars.items[jars.count - 1]);
        }
    }
    // Otherwise the libraries are unpacked from their jars into /tmp.
    if (exists(format("%s/lib/native", home))) {
        append(&options, format("-Djava.library.path=%s/lib/native", home));
    }
    if (starts_node) {
        append_budget(&options, arguments, given);
    } else {
        // At its exit, the JVM would wait 300 ms for threads that only listen to sockets.
        append(&options, "-XX:UserThreadWaitAttemptsAtExit=0");
    }
    if (light) {
        append(&options, "-XX:TieredStopAtLevel=1");
    }
    append_translated(&options, given, true);
    append(&options, class_path_option(home, jars));
    return options;
}
