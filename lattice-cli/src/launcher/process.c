#include "process.h"

#include "text.h"

#include <fcntl.h>
#include <locale.h>
#include <malloc.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static void reset_variables(void) {
    static const char *const foreign[] = {
        "CLASSPATH",         "JAVA_TOOL_OPTIONS", "JDK_AOT_VM_OPTIONS",   "JDK_JAVA_OPTIONS",
        "_JAVA_OPTIONS",     "_JAVA_SR_SIGNUM",   "_JAVA_LAUNCHER_DEBUG",
    };
    for (size_t i = 0; i < COUNT(foreign); i++) {
        unsetenv(foreign[i]);
    }
    // Otherwise RocksDB starts a shell to find out which C library this machine has.
    setenv("ROCKSDB_MUSL_LIBC", "false", true);
}

// Java takes the encoding of file names, the digits of numbers and the language of the system's
// error messages from the locale. Old systems lack C.UTF-8.
static void reset_locale(void) {
    static const char *const locales[] = {"C.UTF-8", "en_US.UTF-8"};
    unsetenv("LANGUAGE");
    for (size_t i = 0; i < COUNT(locales); i++) {
        if (setlocale(LC_ALL, locales[i]) != NULL) {
            setenv("LC_ALL", locales[i], true);
            return;
        }
    }
}

// Java installs no handler for a signal that is ignored, so SIGINT would not stop a node that a
// script started in the background. As in etcd, an ignored SIGHUP stays ignored, because nohup
// relies on that, and signals that do not ask a process to end do nothing.
static void reset_signals(void) {
    static const int ignored[] = {SIGUSR1, SIGALRM, SIGXCPU, SIGVTALRM, SIGPROF, SIGIO, SIGPWR};
    for (int number = 1; number <= SIGRTMAX; number++) {
        if (number != SIGHUP) {
            signal(number, number < SIGRTMIN ? SIG_DFL : SIG_IGN);
        }
    }
    for (size_t i = 0; i < COUNT(ignored); i++) {
        signal(ignored[i], SIG_IGN);
    }
    sigset_t none;
    sigemptyset(&none);
    sigprocmask(SIG_SETMASK, &none, NULL);
}

// Otherwise a file that is opened later would get a closed stream's number, and receive the log.
static void open_standard_streams(void) {
    int descriptor;
    do {
        descriptor = open("/dev/null", O_RDWR);
    } while (descriptor >= 0 && descriptor <= STDERR_FILENO);
    if (descriptor >= 0) {
        close(descriptor);
    }
}

// glibc makes up to eight arenas for each of the machine's processors, and each arena keeps memory
// that was freed in it. That memory would count against the node's budget.
static void limit_arenas(void) {
    static const long least = 2;
    static const long most = 8;
    const char *tunables = getenv("GLIBC_TUNABLES");
    if (getenv("MALLOC_ARENA_MAX") != NULL ||
        (tunables != NULL && strstr(tunables, "arena_max") != NULL)) {
        return;
    }
    long arenas = sysconf(_SC_NPROCESSORS_ONLN);
    mallopt(M_ARENA_MAX, (int)(arenas < least ? least : arenas > most ? most : arenas));
}

void reset_process(void) {
    open_standard_streams();
    reset_variables();
    reset_locale();
    reset_signals();
    limit_arenas();
}
