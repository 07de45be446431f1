/*
 * Loaded into a server before the C library (LD_PRELOAD): operations on chosen files fail, hang or are recorded.
 *
 * The file that the environment variable LATTICE_IT_DISK_FAULT names says what happens. It has one line with a mode, an
 * operation and an extended shell pattern for the absolute path, in which * matches slashes too. The file is read at each
 * operation. While it is absent, all operations pass.
 *
 * A pattern that begins with = is a plain path instead, in which # stands for a hexadecimal number or a time.
 *
 * The operations are create, write, fsync, rename, link, unlink, truncate and read, and "any" stands for all of them. The
 * path of a rename or a link is its destination. Standard output and standard error never fail.
 *
 *   fail       the operation reports EIO
 *   fail-once  one operation does, and the file is removed: Linux reports a lost write once and calls later syncs good
 *   short      one write or read transfers half of its bytes, and the file is removed
 *   fill       the disk fills up: a write stores half of its bytes, another operation reports ENOSPC, and "full" follows
 *   full       the operation reports ENOSPC, and so do create and write
 *   hang       the operation doesn't return until the file says something else
 *   record     the operation passes
 *
 * Each folder beside the file counts as a disk of its own. Every operation that matches is added to the journal, whose name
 * is that of the file with ".journal".
 */
#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <limits.h>
#include <pthread.h>
#include <stdarg.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/sendfile.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <time.h>
#include <unistd.h>

/* The C library's own function of this name. */
#define REAL(name)                                          \
    ({                                                      \
        static __typeof__(name) *real;                      \
        real ? real : (real = dlsym(RTLD_NEXT, #name));     \
    })

/* A positive verdict is the number of the error to report. */
enum { PASS = 0, HALF = -1, HANG = -2 };

struct rule {
    char mode[16];
    char operation[16];
    char pattern[PATH_MAX];
};

/* Lets only one thread meet a fault that happens once. */
static pthread_mutex_t judging = PTHREAD_MUTEX_INITIALIZER;

static const char *control(void) { return getenv("LATTICE_IT_DISK_FAULT"); }

static bool is(const char *text, const char *expected) { return strcmp(text, expected) == 0; }

/* The library's own files are reached by system calls, which it does not intercept. */
static bool read_rule(struct rule *rule) {
    char line[sizeof *rule];
    int file = syscall(SYS_openat, AT_FDCWD, control(), O_RDONLY | O_CLOEXEC);
    if (file < 0) {
        return false;
    }
    long length = syscall(SYS_read, file, line, sizeof line - 1);
    close(file);
    line[length < 0 ? 0 : length] = '\0';
    return sscanf(line, "%15s %15s %4095[^\n]", rule->mode, rule->operation, rule->pattern) == 3;
}

static void write_beside_control(const char *suffix, int flags, const char *line) {
    char path[PATH_MAX];
    snprintf(path, sizeof path, "%s%s", control(), suffix);
    int file = syscall(SYS_openat, AT_FDCWD, path, O_WRONLY | O_CREAT | O_CLOEXEC | flags, 0644);
    if (file < 0 || syscall(SYS_write, file, line, strlen(line)) < 0) {
        abort();
    }
    close(file);
}

/* Replaces the rule by one for the whole disk that holds the path. */
static void fill_disk(const char *operation, const char *path) {
    char line[2 * PATH_MAX];
    int folder = strrchr(control(), '/') + 1 - control();
    int disk = (int)strlen(path) > folder ? folder + (int)strcspn(path + folder, "/") : (int)strlen(path);
    snprintf(line, sizeof line, "full %s %.*s?(/*)\n", operation, disk, path);
    write_beside_control("", O_TRUNC, line);
}

/* A full disk usually still syncs and renames, which lets a careless program publish a file that it could not write. */
static bool needs_space(const char *operation) { return is(operation, "create") || is(operation, "write"); }

/* fnmatch takes milliseconds for a pattern with several numbers. */
static bool is_of_kind(const char *kind, const char *path) {
    for (; *kind != '\0'; kind++) {
        size_t length = *kind == '#' ? strspn(path, "0123456789abcdefABCDEFTZ") : *kind == *path;
        if (length == 0) {
            return false;
        }
        path += length;
    }
    return path[strspn(path, "/")] == '\0';
}

static bool matches(const char *pattern, const char *path) {
    return pattern[0] == '=' ? is_of_kind(pattern + 1, path) : fnmatch(pattern, path, FNM_EXTMATCH) == 0;
}

static int apply(const struct rule *rule, const char *operation, const char *path) {
    bool chosen = is(rule->operation, "any") || is(rule->operation, operation) || (is(rule->mode, "full") && needs_space(operation));
    if (!chosen || !matches(rule->pattern, path)) {
        return PASS;
    }
    if (is(rule->mode, "hang")) {
        return HANG;
    }
    int verdict = PASS;
    if (is(rule->mode, "fail") || is(rule->mode, "fail-once")) {
        verdict = EIO;
    } else if (is(rule->mode, "short") || (is(rule->mode, "fill") && is(operation, "write"))) {
        verdict = HALF;
    } else if (is(rule->mode, "fill") || is(rule->mode, "full")) {
        verdict = ENOSPC;
    }
    if (is(rule->mode, "fail-once") || is(rule->mode, "short")) {
        syscall(SYS_unlinkat, AT_FDCWD, control(), 0);
    } else if (is(rule->mode, "fill")) {
        fill_disk(operation, path);
    }
    char line[2 * PATH_MAX];
    snprintf(line, sizeof line, "%s %s\n", operation, path);
    write_beside_control(".journal", O_APPEND, line);
    return verdict;
}

/* Finds the absolute path of a name in an open folder, or of an open file if the name is NULL. */
static bool resolve(int fd, const char *name, char path[PATH_MAX]) {
    if (name != NULL && name[0] == '/') {
        return snprintf(path, PATH_MAX, "%s", name) < PATH_MAX;
    }
    char link[64] = "/proc/self/cwd";
    if (fd != AT_FDCWD) {
        snprintf(link, sizeof link, "/proc/self/fd/%d", fd);
    }
    ssize_t length = readlink(link, path, PATH_MAX - 1);
    if (length <= 0 || path[0] != '/') {
        return false;
    }
    path[length] = '\0';
    char *deleted = strstr(path, " (deleted)");
    if (deleted != NULL) {
        *deleted = '\0';
    }
    return name == NULL || snprintf(path + length, PATH_MAX - length, "/%s", name) < PATH_MAX - length;
}

static int judge(const char *operation, int fd, const char *name) {
    const struct timespec pause = {0, 10 * 1000 * 1000};
    int error = errno;
    int verdict = PASS;
    char path[PATH_MAX];
    if (control() != NULL && fd != STDOUT_FILENO && fd != STDERR_FILENO && access(control(), F_OK) == 0 && resolve(fd, name, path)) {
        do {
            struct rule rule;
            pthread_mutex_lock(&judging);
            verdict = read_rule(&rule) ? apply(&rule, operation, path) : PASS;
            pthread_mutex_unlock(&judging);
            if (verdict == HANG) {
                nanosleep(&pause, NULL);
            }
        } while (verdict == HANG);
    }
    errno = verdict > 0 ? verdict : error;
    return verdict;
}

static bool fails(const char *operation, int fd, const char *name) { return judge(operation, fd, name) > 0; }

/* Judges a transfer of bytes, and may lower their count. */
static bool transfer_fails(const char *operation, int fd, size_t *count) {
    int verdict = judge(operation, fd, NULL);
    if (verdict == HALF) {
        *count -= *count / 2;
    }
    return verdict > 0;
}

/* ---- create */

#define OPEN(function)                                                                                   \
    int function(const char *path, int flags, ...) {                                                     \
        va_list rest;                                                                                    \
        va_start(rest, flags);                                                                           \
        mode_t mode = va_arg(rest, mode_t);                                                              \
        va_end(rest);                                                                                    \
        return (flags & O_CREAT) && fails("create", AT_FDCWD, path) ? -1 : REAL(function)(path, flags, mode); \
    }
OPEN(open)
OPEN(open64)

int mkdir(const char *path, mode_t mode) { return fails("create", AT_FDCWD, path) ? -1 : REAL(mkdir)(path, mode); }

/* ---- write */

ssize_t write(int fd, const void *bytes, size_t count) {
    return transfer_fails("write", fd, &count) ? -1 : REAL(write)(fd, bytes, count);
}

ssize_t pwrite(int fd, const void *bytes, size_t count, off_t at) {
    return transfer_fails("write", fd, &count) ? -1 : REAL(pwrite)(fd, bytes, count, at);
}

ssize_t pwrite64(int fd, const void *bytes, size_t count, off64_t at) { return pwrite(fd, bytes, count, at); }

ssize_t writev(int fd, const struct iovec *parts, int count) {
    int verdict = count == 0 ? PASS : judge("write", fd, NULL);
    if (verdict == HALF) {
        return REAL(write)(fd, parts[0].iov_base, parts[0].iov_len - parts[0].iov_len / 2);
    }
    return verdict > 0 ? -1 : REAL(writev)(fd, parts, count);
}

ssize_t sendfile64(int to, int from, off64_t *at, size_t count) {
    return transfer_fails("read", from, &count) || transfer_fails("write", to, &count) ? -1 : REAL(sendfile64)(to, from, at, count);
}

ssize_t copy_file_range(int from, off64_t *from_at, int to, off64_t *to_at, size_t count, unsigned int flags) {
    if (transfer_fails("read", from, &count) || transfer_fails("write", to, &count)) {
        return -1;
    }
    return REAL(copy_file_range)(from, from_at, to, to_at, count, flags);
}

/* ---- fsync */

int fsync(int fd) { return fails("fsync", fd, NULL) ? -1 : REAL(fsync)(fd); }

int fdatasync(int fd) { return fails("fsync", fd, NULL) ? -1 : REAL(fdatasync)(fd); }

int sync_file_range(int fd, off64_t at, off64_t count, unsigned int flags) {
    /* RocksDB calls it without flags to learn whether it is supported. */
    return flags != 0 && fails("fsync", fd, NULL) ? -1 : REAL(sync_file_range)(fd, at, count, flags);
}

/* ---- rename, link and unlink */

int rename(const char *from, const char *to) { return fails("rename", AT_FDCWD, to) ? -1 : REAL(rename)(from, to); }

int link(const char *from, const char *to) { return fails("link", AT_FDCWD, to) ? -1 : REAL(link)(from, to); }

int unlink(const char *path) { return fails("unlink", AT_FDCWD, path) ? -1 : REAL(unlink)(path); }

int unlinkat(int folder, const char *path, int flags) { return fails("unlink", folder, path) ? -1 : REAL(unlinkat)(folder, path, flags); }

int rmdir(const char *path) { return fails("unlink", AT_FDCWD, path) ? -1 : REAL(rmdir)(path); }

int remove(const char *path) { return fails("unlink", AT_FDCWD, path) ? -1 : REAL(remove)(path); }

/* ---- truncate */

int ftruncate(int fd, off_t length) { return fails("truncate", fd, NULL) ? -1 : REAL(ftruncate)(fd, length); }

int ftruncate64(int fd, off64_t length) { return ftruncate(fd, length); }

int fallocate(int fd, int mode, off_t at, off_t count) { return fails("truncate", fd, NULL) ? -1 : REAL(fallocate)(fd, mode, at, count); }

/* ---- read */

ssize_t read(int fd, void *bytes, size_t count) { return transfer_fails("read", fd, &count) ? -1 : REAL(read)(fd, bytes, count); }

ssize_t pread(int fd, void *bytes, size_t count, off_t at) {
    return transfer_fails("read", fd, &count) ? -1 : REAL(pread)(fd, bytes, count, at);
}

ssize_t pread64(int fd, void *bytes, size_t count, off64_t at) { return pread(fd, bytes, count, at); }

/* RocksDB reads its manifest through a stream, whose own calls of read cannot be intercepted. */
#undef fread_unlocked
size_t fread_unlocked(void *items, size_t size, size_t count, FILE *stream) {
    if (fails("read", fileno(stream), NULL)) {
        stream->_flags |= _IO_ERR_SEEN;
        return 0;
    }
    return REAL(fread_unlocked)(items, size, count, stream);
}
