// Keeps the program runnable on glibc 2.17, as the Java runtime and RocksDB are, whichever glibc
// builds it. scripts/lint-launcher checks that no newer function is used.
#pragma once

#include <stdbool.h>
#include <sys/stat.h>

#if defined(__x86_64__)
#define OLDEST_GLIBC "GLIBC_2.2.5"
#elif defined(__aarch64__)
#define OLDEST_GLIBC "GLIBC_2.17"
#else
#error "Lattice runs on x86_64 and ARM64"
#endif

// Binds the calls of a function in this file to its oldest version.
#define USE_OLDEST(function) __asm__(".symver " #function "," #function "@" OLDEST_GLIBC)

// Does what fstatat does for a path, and returns whether that succeeded. glibc has had the functions
// of the stat family only since 2.33.
bool read_status(const char *path, struct stat *status, int flags);
