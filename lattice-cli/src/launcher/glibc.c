#include "glibc.h"

#include <fcntl.h>
#include <sys/syscall.h>
#include <unistd.h>

bool read_status(const char *path, struct stat *status, int flags) {
    return syscall(SYS_newfstatat, AT_FDCWD, path, status, flags) == 0;
}

// The C runtime's entry point calls __libc_start_main, which got a new version in glibc 2.34. The
// linker's option --wrap redirects that call here, and this function calls the oldest version. The
// two differ only in who runs constructors, of which this program has none.
typedef int start_main(void *, int, char **, void *, void *, void *, void *);
start_main oldest_start_main, __wrap___libc_start_main;
__asm__(".symver oldest_start_main,__libc_start_main@" OLDEST_GLIBC);

int __wrap___libc_start_main(void *entry, int argc, char **argv, void *init, void *fini,
                             void *loader_fini, void *stack_end) {
    return oldest_start_main(entry, argc, argv, init, fini, loader_fini, stack_end);
}
