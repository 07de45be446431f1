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
        fail("cannot run %s: %s", etcd, strerror(errno));
    }
}

// Prints what `etcd --version` printed when the release was built, and exits. Scripts ask for it
// often, and it needs no Java runtime. Returns if the installation has no such record.
static void print_recorded_version(const char *home) {
    const char *version = read_file(format("%s/lib/etcd-version", home));
    if (version != NULL) {
        exit(fputs(version, stdout) == EOF || fflush(stdout) == EOF ? EXIT_FAILURE : EXIT_SUCCESS);
    }
}

int main(int argc, char **argv) {
    const char *started = (const char *)getauxval(AT_EXECFN);
    const char *program = realpath(exists("/proc/self/exe") ? "/proc/self/exe" : started, NULL);
    if (program == NULL || argc == 0) {
        fail("cannot find the program's own file, %s", started);
    }
    const char *home = find_installation(program);
    const char *command = argc > 1 ? argv[1] : "";
    bool is_etcd = is_called_etcd(argv[0], started, program) && !equals(command, "start");

    if (is_etcd && (equals(command, "grpc-proxy") || equals(command, "gateway"))) {
        hand_over_to_etcd(home, argv);
    }
    if (is_etcd && argc == 2 && (equals(command, "--version") || equals(command, "-version"))) {
        print_recorded_version(home);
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
