/*
 * Loaded into a server before the C library (LD_PRELOAD): operations on chosen files fail, hang or are recorded.
 *
 * The file that the environment variable LATTICE_IT_DISK_FAULT names says what happens. It has one line with a mode, an
 * operation, an occurrence and an extended shell pattern for the absolute path, in which * matches slashes too. The file is
 * read at each operation. While it is absent, all operations pass. The fault begins with the matching operation whose number
 * is the occurrence, counted from 1 over all processes.
 *
 * A pattern that begins with = is a plain path instead, in which # stands for a hexadecimal number or a time.
 *
 * The operations are create, open, stat, list, mmap, write, fsync, rename, link, unlink, truncate and read, and "any" stands
 * for all of them. The path of a rename or a link is its destination. Standard output and standard error never fail.
 *
 *   fail        the operation reports EIO
 *   fail-once   one operation does, and the file is removed: Linux reports a lost write once and calls later syncs good
 *   short       one write or read transfers half of its bytes, and the file is removed
 *   fill        the disk fills up: a write stores half of its bytes, another operation reports ENOSPC, and "full" follows
 *   full        the operation reports ENOSPC, and so do create and write
 *   bad-sector  a read reports EIO, and "unreadable" follows for its first byte
 *   unreadable  a read of one byte reports EIO, under any name of the file. The pattern is "DEVICE INODE OFFSET"
 *   hang        the operation doesn't return until the file says something else
 *   record      the operation passes
 *
 * Each folder beside the file counts as a disk of its own. Every operation that meets the fault is added to the journal, whose
 * name is that of the file with ".journal". The file with ".count" gets a byte for each match, if the occurrence is above 1.
 */
#define _GNU_SOURCE
#include <dirent.h>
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
#include <sys/mman.h>
#include <sys/sendfile.h>
#include <sys/stat.h>
#include <sys/statfs.h>
#include <sys/statvfs.h>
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

/* The offset of a read that begins at the file's position. */
enum { CURRENT = -1 };

struct rule {
    char mode[16];
    char operation[16];
    long occurrence;
    char pattern[PATH_MAX];
};

struct call {
    const char *operation;
    /* An open folder and a name in it, or an open file and NULL. */
    int fd;
    const char *name;
    /* The bytes of a read. A fault may lower their count. */
    off_t at;
    size_t count;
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
    return sscanf(line, "%15s %15s %ld %4095[^\n]", rule->mode, rule->operation, &rule->occurrence, rule->pattern) == 4;
}

/* Returns the new size of the file. */
static off_t append_beside_control(const char *suffix, const char *text) {
    char path[PATH_MAX];
    snprintf(path, sizeof path, "%s%s", control(), suffix);
    int file = syscall(SYS_openat, AT_FDCWD, path, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0644);
    if (file < 0 || syscall(SYS_write, file, text, strlen(text)) < 0) {
        abort();
    }
    off_t size = lseek(file, 0, SEEK_CUR);
    close(file);
    return size;
}

/* Does nothing if the test has healed the disk meanwhile. */
static void replace_rule(const char *line) {
    int file = syscall(SYS_openat, AT_FDCWD, control(), O_WRONLY | O_TRUNC | O_CLOEXEC);
    if (file < 0 && errno == ENOENT) {
        return;
    }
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
    snprintf(line, sizeof line, "full %s 1 %.*s?(/*)\n", operation, disk, path);
    replace_rule(line);
}

static off_t first_byte(const struct call *read) { return read->at == CURRENT ? lseek(read->fd, 0, SEEK_CUR) : read->at; }

/* Replaces the rule by one for the first byte of this read. */
static void spoil_sector(const struct call *read) {
    struct stat file;
    /* The copy stays open, so that no later file gets the number of this inode. */
    if (syscall(SYS_fstat, read->fd, &file) < 0 || fcntl(read->fd, F_DUPFD_CLOEXEC, 0) < 0) {
        abort();
    }
    /* No byte behind the end is on the disk, so a read at the end spoils the last one. */
    off_t bad = first_byte(read) < file.st_size ? first_byte(read) : file.st_size - 1;
    char line[128];
    snprintf(line, sizeof line, "unreadable read 1 %lu %lu %ld\n", file.st_dev, file.st_ino, bad);
    replace_rule(line);
}

/* Returns whether a read begins at the bad byte. As in Linux, one that begins earlier gets the bytes before it. */
static bool meets_bad_sector(const char *sector, struct call *read) {
    struct stat file;
    unsigned long device, inode;
    long bad;
    if (sscanf(sector, "%lu %lu %ld", &device, &inode, &bad) != 3 || syscall(SYS_fstat, read->fd, &file) < 0 ||
        file.st_dev != device || file.st_ino != inode) {
        return false;
    }
    off_t before = bad - first_byte(read);
    if (before > 0 && (size_t)before < read->count) {
        read->count = before;
    }
    return before == 0;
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

static bool meets(const struct rule *rule, struct call *call, const char *path) {
    if (!is(rule->operation, "any") && !is(rule->operation, call->operation) && !(is(rule->mode, "full") && needs_space(call->operation))) {
        return false;
    }
    if (is(rule->mode, "unreadable")) {
        return meets_bad_sector(rule->pattern, call);
    }
    return matches(rule->pattern, path) && (rule->occurrence == 1 || append_beside_control(".count", ".") >= rule->occurrence);
}

static int apply(const struct rule *rule, const struct call *call, const char *path) {
    int verdict = PASS;
    if (is(rule->mode, "fail") || is(rule->mode, "fail-once") || is(rule->mode, "bad-sector") || is(rule->mode, "unreadable")) {
        verdict = EIO;
    } else if (is(rule->mode, "short") || (is(rule->mode, "fill") && is(call->operation, "write"))) {
        verdict = HALF;
    } else if (is(rule->mode, "fill") || is(rule->mode, "full")) {
        verdict = ENOSPC;
    } else if (is(rule->mode, "hang")) {
        verdict = HANG;
    }
    if (is(rule->mode, "fail-once") || is(rule->mode, "short")) {
        syscall(SYS_unlinkat, AT_FDCWD, control(), 0);
    } else if (is(rule->mode, "fill")) {
        fill_disk(call->operation, path);
    } else if (is(rule->mode, "bad-sector")) {
        spoil_sector(call);
    }
    char line[2 * PATH_MAX];
    snprintf(line, sizeof line, "%s %s\n", call->operation, path);
    append_beside_control(".journal", line);
    return verdict;
}

/* Finds the absolute path of a name in an open folder, or of an open file if the name is NULL or empty. */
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
    return name == NULL || name[0] == '\0' || snprintf(path + length, PATH_MAX - length, "/%s", name) < PATH_MAX - length;
}

static void await_other_rule(const struct rule *rule) {
    const struct timespec pause = {0, 10 * 1000 * 1000};
    struct rule now;
    while (read_rule(&now) && is(now.mode, rule->mode) && is(now.operation, rule->operation) && is(now.pattern, rule->pattern)) {
        nanosleep(&pause, NULL);
    }
}

static bool has_rule(void) { return control() != NULL && syscall(SYS_faccessat, AT_FDCWD, control(), F_OK) == 0; }

static int judge(struct call *call) {
    int error = errno;
    int verdict = PASS;
    char path[PATH_MAX];
    if (call->fd != STDOUT_FILENO && call->fd != STDERR_FILENO && has_rule() && resolve(call->fd, call->name, path)) {
        do {
            struct rule rule;
            pthread_mutex_lock(&judging);
            verdict = read_rule(&rule) && meets(&rule, call, path) ? apply(&rule, call, path) : PASS;
            pthread_mutex_unlock(&judging);
            if (verdict == HANG) {
                await_other_rule(&rule);
            }
        } while (verdict == HANG);
    }
    errno = verdict > 0 ? verdict : error;
    return verdict;
}

static bool fails(const char *operation, int fd, const char *name) { return judge(&(struct call){operation, fd, name, CURRENT, 0}) > 0; }

/* Judges a transfer of bytes, and may lower their count. */
static bool transfer_fails(const char *operation, int fd, off_t at, size_t *count) {
    struct call call = {operation, fd, NULL, at, *count};
    int verdict = judge(&call);
    *count = verdict == HALF ? call.count - call.count / 2 : call.count;
    return verdict > 0;
}

/* ---- create and open */

static int open_in(int folder, const char *path, int flags, va_list rest) {
    mode_t mode = va_arg(rest, mode_t);
    return fails(flags & O_CREAT ? "create" : "open", folder, path) ? -1 : REAL(openat)(folder, path, flags, mode);
}

#define OPEN(function, folder, ...)                       \
    int function(__VA_ARGS__, int flags, ...) {           \
        va_list rest;                                     \
        va_start(rest, flags);                            \
        int file = open_in(folder, path, flags, rest);    \
        va_end(rest);                                     \
        return file;                                      \
    }
OPEN(open, AT_FDCWD, const char *path)
OPEN(open64, AT_FDCWD, const char *path)
OPEN(openat, folder, int folder, const char *path)
OPEN(openat64, folder, int folder, const char *path)

FILE *fopen(const char *path, const char *mode) {
    return fails(mode[0] == 'r' ? "open" : "create", AT_FDCWD, path) ? NULL : REAL(fopen)(path, mode);
}

FILE *fopen64(const char *path, const char *mode) { return fopen(path, mode); }

DIR *opendir(const char *path) { return fails("open", AT_FDCWD, path) ? NULL : REAL(opendir)(path); }

int mkdir(const char *path, mode_t mode) { return fails("create", AT_FDCWD, path) ? -1 : REAL(mkdir)(path, mode); }

/* ---- stat */

/*
 * Programs that were built for a C library before 2.33, as the JDK and RocksDB are, call the names with an x. Later libraries
 * hide those from dlsym, so all variants make the system call. On 64-bit machines, they all have the kernel's structure.
 */
static int stat_in(int folder, const char *path, void *found, int flags) {
    return fails("stat", folder, path) ? -1 : syscall(SYS_newfstatat, folder, path, found, flags);
}

#define STAT(bits)                                                                                                                  \
    int stat##bits(const char *path, struct stat##bits *found) { return stat_in(AT_FDCWD, path, found, 0); }                        \
    int lstat##bits(const char *path, struct stat##bits *found) { return stat_in(AT_FDCWD, path, found, AT_SYMLINK_NOFOLLOW); }     \
    int fstat##bits(int fd, struct stat##bits *found) { return fails("stat", fd, NULL) ? -1 : syscall(SYS_fstat, fd, found); }      \
    int fstatat##bits(int folder, const char *path, struct stat##bits *found, int flags) {                                          \
        return stat_in(folder, path, found, flags);                                                                                 \
    }                                                                                                                               \
    int __xstat##bits(int version, const char *path, struct stat##bits *found) { return stat##bits(path, found); }                  \
    int __lxstat##bits(int version, const char *path, struct stat##bits *found) { return lstat##bits(path, found); }                \
    int __fxstat##bits(int version, int fd, struct stat##bits *found) { return fstat##bits(fd, found); }                            \
    int __fxstatat##bits(int version, int folder, const char *path, struct stat##bits *found, int flags) {                          \
        return stat_in(folder, path, found, flags);                                                                                 \
    }
STAT()
STAT(64)

#define STAT_DISK(name)                                                                                                             \
    int name(const char *path, struct name *found) { return fails("stat", AT_FDCWD, path) ? -1 : REAL(name)(path, found); }         \
    int f##name(int fd, struct name *found) { return fails("stat", fd, NULL) ? -1 : REAL(f##name)(fd, found); }
STAT_DISK(statfs)
STAT_DISK(statfs64)
STAT_DISK(statvfs)
STAT_DISK(statvfs64)

int statx(int folder, const char *path, int flags, unsigned int mask, struct statx *found) {
    return fails("stat", folder, path) ? -1 : REAL(statx)(folder, path, flags, mask, found);
}

int access(const char *path, int mode) { return fails("stat", AT_FDCWD, path) ? -1 : REAL(access)(path, mode); }

int faccessat(int folder, const char *path, int mode, int flags) {
    return fails("stat", folder, path) ? -1 : REAL(faccessat)(folder, path, mode, flags);
}

char *realpath(const char *path, char *real_path) {
    if (fails("stat", AT_FDCWD, path)) {
        return NULL;
    }
    /* dlsym may find the oldest version of the function, which allocates no result. */
    return real_path == NULL ? canonicalize_file_name(path) : REAL(realpath)(path, real_path);
}

/* ---- list: each entry is an operation, so a listing can also fail in its middle */

struct dirent *readdir(DIR *folder) { return fails("list", dirfd(folder), NULL) ? NULL : REAL(readdir)(folder); }

struct dirent64 *readdir64(DIR *folder) { return fails("list", dirfd(folder), NULL) ? NULL : REAL(readdir64)(folder); }

/* ---- mmap */

void *mmap(void *address, size_t length, int protection, int flags, int fd, off_t at) {
    if (!(flags & MAP_ANONYMOUS) && fails("mmap", fd, NULL)) {
        return MAP_FAILED;
    }
    return REAL(mmap)(address, length, protection, flags, fd, at);
}

void *mmap64(void *address, size_t length, int protection, int flags, int fd, off64_t at) {
    return mmap(address, length, protection, flags, fd, at);
}

/* ---- write */

ssize_t write(int fd, const void *bytes, size_t count) {
    return transfer_fails("write", fd, CURRENT, &count) ? -1 : REAL(write)(fd, bytes, count);
}

ssize_t pwrite(int fd, const void *bytes, size_t count, off_t at) {
    return transfer_fails("write", fd, at, &count) ? -1 : REAL(pwrite)(fd, bytes, count, at);
}

ssize_t pwrite64(int fd, const void *bytes, size_t count, off64_t at) { return pwrite(fd, bytes, count, at); }

ssize_t writev(int fd, const struct iovec *parts, int count) {
    int verdict = count == 0 ? PASS : judge(&(struct call){"write", fd, NULL, CURRENT, 0});
    if (verdict == HALF) {
        return REAL(write)(fd, parts[0].iov_base, parts[0].iov_len - parts[0].iov_len / 2);
    }
    return verdict > 0 ? -1 : REAL(writev)(fd, parts, count);
}

static bool copy_fails(int from, const off64_t *at, int to, size_t *count) {
    return transfer_fails("read", from, at == NULL ? CURRENT : *at, count) || transfer_fails("write", to, CURRENT, count);
}

ssize_t sendfile64(int to, int from, off64_t *at, size_t count) {
    return copy_fails(from, at, to, &count) ? -1 : REAL(sendfile64)(to, from, at, count);
}

ssize_t copy_file_range(int from, off64_t *from_at, int to, off64_t *to_at, size_t count, unsigned int flags) {
    return copy_fails(from, from_at, to, &count) ? -1 : REAL(copy_file_range)(from, from_at, to, to_at, count, flags);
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

ssize_t read(int fd, void *bytes, size_t count) { return transfer_fails("read", fd, CURRENT, &count) ? -1 : REAL(read)(fd, bytes, count); }

ssize_t pread(int fd, void *bytes, size_t count, off_t at) {
    return transfer_fails("read", fd, at, &count) ? -1 : REAL(pread)(fd, bytes, count, at);
}

ssize_t pread64(int fd, void *bytes, size_t count, off64_t at) { return pread(fd, bytes, count, at); }

/* RocksDB reads its manifest through a stream, whose own calls of read cannot be intercepted. */
#undef fread_unlocked
size_t fread_unlocked(void *items, size_t size, size_t count, FILE *stream) {
    int error = errno;
    off_t at = ftello(stream);
    errno = error;
    size_t bytes = size * count;
    if (transfer_fails("read", fileno(stream), at, &bytes)) {
        stream->_flags |= _IO_ERR_SEEN;
        return 0;
    }
    if (bytes == size * count) {
        return REAL(fread_unlocked)(items, size, count, stream);
    }
    /* A stream reads on after a short read, and so meets the bad sector in the same call. */
    size_t before = REAL(fread_unlocked)(items, size, bytes / size, stream);
    if (before < bytes / size || before == 0) {
        return before;
    }
    return before + fread_unlocked((char *)items + before * size, size, count - before, stream);
}
