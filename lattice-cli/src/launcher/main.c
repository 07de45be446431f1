// The programs bin/lattice and bin/etcd. They run Lattice's Java runtime inside their own process,
// so that the process keeps the name, the file and the command line that it was started with.
// docs/adr/0028-native-launcher.md gives the reasons.
#include "installation.h"
#include "jvm.h"
#include "options.h"
#include "process.h"
#include "text.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/auxv.h>
#include <unistd.h>

// Returns whether the program was started as etcd. A supervisor may choose any first argument, and
// a link may have any name, so the first name that is one of the two programs' decides.
static bool is_called_etcd(const char *first_argument, const char *started, const char *program) {
    const char *paths[] = {first_argument, started, program};
    for (size_t i = 0; i < COUNT(paths); i++) {
        const char *slash = strrchr(paths[i], '/');
        const char *name = slash == NULL ? paths[i] : slash + 1;
        if (starts_with(name, "etcd") || starts_with(name, "lattice")) {
            return starts_with(name, "etcd");
        }
    }
    return false;
}

// Replaces this process by the installation's real etcd. Returns if there is none.
static void hand_over_to_etcd(const char *home, char **argv) {
    const char *etcd = format("%s/libexec/etcd", home);
    if (exists(etcd)) {
        execv(etcd, argv);
        fail("cannot run %s: %s. Check that this user may execute it.", etcd, strerror(errno));
    }
}

// Prints a text that was recorded when the release was built, and exits. It needs no Java runtime.
// Returns if the installation has no such record.
static void print_record(const char *home, const char *name) {
    const char *text = read_file(format("%s/lib/%s", home, name));
    if (text == NULL) {
        return;
    }
    if (fputs(text, stdout) == EOF || fflush(stdout) == EOF) {
        fail("the output could not be written: %s", strerror(errno));
    }
    exit(EXIT_SUCCESS);
}

// Prints the record that a command line with this one argument asks for, if there is one.
static void print_any_record(const char *home, bool is_etcd, const char *argument) {
    static const char *const ETCD_VERSION[] = {"--version", "-version"};
    static const char *const VERSION[] = {"version", "--version", "-V"};
    static const char *const HELP[] = {"help", "--help", "-h"};
    if (is_etcd) {
        if (matches_any(argument, ETCD_VERSION, COUNT(ETCD_VERSION))) {
            print_record(home, "etcd-version");
        }
    } else if (getenv("LATTICE_JAVA_OPTS") != NULL) {
        // Whoever sets options may want to see whether Java accepts them.
        return;
    } else if (matches_any(argument, VERSION, COUNT(VERSION))) {
        print_record(home, "lattice-version");
    } else if (matches_any(argument, HELP, COUNT(HELP))) {
        print_record(home, "lattice-help");
    } else if (equals(argument, "completion")) {
        print_record(home, "lattice-completion");
    }
}

int main(int argc, char **argv) {
    const char *started = (const char *)getauxval(AT_EXECFN);
    const char *program = realpath(exists("/proc/self/exe") ? "/proc/self/exe" : started, NULL);
    if (program == NULL || argc == 0) {
        fail("cannot find the program's own file, %s. Start it by its full path.", started);
    }
    const char *home = find_installation(program);
    const char *command = argc > 1 ? argv[1] : "";
    bool is_etcd = is_called_etcd(argv[0], started, program) && !equals(command, "start");

    if (is_etcd && (equals(command, "grpc-proxy") || equals(command, "gateway"))) {
        hand_over_to_etcd(home, argv);
    }
    if (argc == 2) {
        print_any_record(home, is_etcd, command);
    }

    struct words arguments = {0};
    if (is_etcd) {
        append(&arguments, "etcd");
    }
    for (int i = 1; i < argc; i++) {
        append(&arguments, argv[i]);
    }
    reset_process();
    const char *java_home = find_java(home);
    bool starts_node = is_etcd || equals(command, "start");
    return run_java(java_home, jvm_options(home, java_home, arguments, starts_node), arguments);
}
