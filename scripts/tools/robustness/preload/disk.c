/*
 * Loaded into a server before the C library (LD_PRELOAD): a disk whose syncs can be slow, fail or hang, that can have a bad sector,
 * and that remembers what was there before each write that is not synced yet, so that a power cut can take it back.
 *
 * ROBUSTNESS_DISK names a folder. Its file "control" has four 64-bit numbers in the machine's byte order, which take effect at
 * once: what a sync does (0 works, 1 fails with EIO, 2 doesn't return before that changes), how many microseconds it takes
 * longer, the inode with the bad sector (0 for none), and the offset of a byte in that sector. The folder "undo" gets a file for
 * each inode that has unsynced writes, named by its number, and for the time of a sync another one with a dot and a number
 * behind that. ROBUSTNESS_DATA names any file of the file system that is meant.
 *
 * What is done to folders counts as durable at once. Mapped memory and vectored reads do not meet the bad sector.
 */
#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/sendfile.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <time.h>
#include <unistd.h>

/* It is a macro in optimized builds. */
#undef fread_unlocked

enum { WORKS, FAILS, HANGS };
enum { SECTOR_BYTES = 512 };

struct control {
    volatile int64_t sync;
    volatile int64_t delay_us;
    volatile uint64_t bad_inode;
    volatile int64_t bad_offset;
};

/* One for each write, followed by `kept` bytes that the write replaces. Bytes beyond the old size, or all zero, aren't kept. */
struct record {
    int64_t offset;
    int64_t length;
    int64_t old_size;
    int64_t kept;
};

static const struct control untouched;
static const struct control *control = &untouched;
static const char *folder;
static dev_t device;
static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static uint64_t syncs;

static ssize_t (*real_write)(int, const void *, size_t);
static ssize_t (*real_pwrite)(int, const void *, size_t, off_t);
static ssize_t (*real_writev)(int, const struct iovec *, int);
static ssize_t (*real_pwritev)(int, const struct iovec *, int, off_t);
static int (*real_ftruncate)(int, off_t);
static int (*real_fsync)(int);
static int (*real_fdatasync)(int);

__attribute__((constructor)) static void begin(void) {
    real_write = (ssize_t(*)(int, const void *, size_t))dlsym(RTLD_NEXT, "write");
    real_pwrite = (ssize_t(*)(int, const void *, size_t, off_t))dlsym(RTLD_NEXT, "pwrite");
    real_writev = (ssize_t(*)(int, const struct iovec *, int))dlsym(RTLD_NEXT, "writev");
    real_pwritev = (ssize_t(*)(int, const struct iovec *, int, off_t))dlsym(RTLD_NEXT, "pwritev");
    real_ftruncate = (int (*)(int, off_t))dlsym(RTLD_NEXT, "ftruncate");
    real_fsync = (int (*)(int))dlsym(RTLD_NEXT, "fsync");
    real_fdatasync = (int (*)(int))dlsym(RTLD_NEXT, "fdatasync");
    const char *name = getenv("ROBUSTNESS_DISK");
    const char *data = getenv("ROBUSTNESS_DATA");
    struct stat found;
    char path[4096];
    if (name == NULL || data == NULL || stat(data, &found) != 0) {
        return;
    }
    snprintf(path, sizeof path, "%s/control", name);
    int file = open(path, O_RDONLY | O_CLOEXEC);
    void *mapped = file < 0 ? MAP_FAILED : mmap(NULL, sizeof *control, PROT_READ, MAP_SHARED, file, 0);
    if (mapped == MAP_FAILED) {
        perror(path);
        abort();
    }
    close(file);
    control = mapped;
    device = found.st_dev;
    /* Several processes may write one after the other: names must not come again. */
    syncs = (uint64_t)getpid() << 40;
    folder = name;
}

static int is_on_disk(int fd, struct stat *found) {
    return folder != NULL && fstat(fd, found) == 0 && found->st_dev == device;
}

static int is_data(int fd, struct stat *found) { return is_on_disk(fd, found) && S_ISREG(found->st_mode); }

static void undo_path(char *path, size_t size, const struct stat *file) {
    snprintf(path, size, "%s/undo/%llu", folder, (unsigned long long)file->st_ino);
}

/* Notes what a write of some bytes replaces. What can't be noted counts as durable. */
static void note(int fd, off_t offset, size_t length) {
    struct stat file;
    int before = errno;
    if (!is_data(fd, &file)) {
        errno = before;
        return;
    }
    if (offset < 0) {
        offset = fcntl(fd, F_GETFL) & O_APPEND ? file.st_size : lseek(fd, 0, SEEK_CUR);
    }
    struct record record = {offset, length, file.st_size, 0};
    char *old = NULL;
    if (offset < file.st_size && length > 0) {
        /* The descriptor may be for writing only. */
        char link[64];
        snprintf(link, sizeof link, "/proc/self/fd/%d", fd);
        int reader = open(link, O_RDONLY | O_CLOEXEC);
        old = malloc(length);
        ssize_t read = reader < 0 || old == NULL ? 0 : syscall(SYS_pread64, reader, old, length, offset);
        if (reader >= 0) {
            close(reader);
        }
        for (ssize_t i = 0; i < read; i++) {
            if (old[i] != 0) {
                record.kept = read;
                break;
            }
        }
    }
    char path[4096];
    undo_path(path, sizeof path, &file);
    struct iovec parts[] = {{&record, sizeof record}, {old, record.kept}};
    pthread_mutex_lock(&lock);
    int undo = open(path, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0644);
    if (undo >= 0) {
        (void)!real_writev(undo, parts, 2);
        close(undo);
    }
    pthread_mutex_unlock(&lock);
    free(old);
    errno = before;
}

ssize_t write(int fd, const void *bytes, size_t length) {
    note(fd, -1, length);
    return real_write(fd, bytes, length);
}

ssize_t pwrite(int fd, const void *bytes, size_t length, off_t offset) {
    note(fd, offset, length);
    return real_pwrite(fd, bytes, length, offset);
}

ssize_t pwrite64(int fd, const void *bytes, size_t length, off_t offset) { return pwrite(fd, bytes, length, offset); }

static size_t total(const struct iovec *parts, int count) {
    size_t length = 0;
    for (int i = 0; i < count; i++) {
        length += parts[i].iov_len;
    }
    return length;
}

ssize_t writev(int fd, const struct iovec *parts, int count) {
    note(fd, -1, total(parts, count));
    return real_writev(fd, parts, count);
}

ssize_t pwritev(int fd, const struct iovec *parts, int count, off_t offset) {
    note(fd, offset, total(parts, count));
    return real_pwritev(fd, parts, count, offset);
}

ssize_t pwritev64(int fd, const struct iovec *parts, int count, off_t offset) { return pwritev(fd, parts, count, offset); }

int ftruncate(int fd, off_t size) {
    struct stat file;
    if (is_data(fd, &file) && size < file.st_size) {
        note(fd, size, file.st_size - size);
    }
    return real_ftruncate(fd, size);
}

int ftruncate64(int fd, off_t size) { return ftruncate(fd, size); }

static int sync_with(int (*real)(int), int fd) {
    struct stat file;
    if (!is_on_disk(fd, &file)) {
        return real(fd);
    }
    char undo[4096];
    char synced[4096 + 32];
    undo_path(undo, sizeof undo, &file);
    pthread_mutex_lock(&lock);
    snprintf(synced, sizeof synced, "%s.%llu", undo, (unsigned long long)syncs++);
    int written = rename(undo, synced) == 0;
    pthread_mutex_unlock(&lock);
    const struct timespec pause = {0, 10 * 1000 * 1000};
    int64_t us = control->delay_us;
    if (us > 0) {
        const struct timespec delay = {us / 1000000, us % 1000000 * 1000};
        nanosleep(&delay, NULL);
    }
    while (control->sync == HANGS) {
        nanosleep(&pause, NULL);
    }
    if (control->sync == FAILS) {
        errno = EIO;
        return -1;
    }
    int status = real(fd);
    if (status == 0 && written) {
        unlink(synced);
    }
    return status;
}

int fsync(int fd) { return sync_with(real_fsync, fd); }

int fdatasync(int fd) { return sync_with(real_fdatasync, fd); }

static int has_bad_sector(int fd, struct stat *file) {
    int before = errno;
    int has = control->bad_inode != 0 && is_data(fd, file) && file->st_ino == control->bad_inode;
    errno = before;
    return has;
}

/*
 * Shortens a read so that it ends before the bad sector, as Linux does. Returns 0 and sets errno if the read begins in that sector.
 * A null offset stands for the descriptor's position.
 */
static int limit_read(int fd, const off_t *offset, size_t *length) {
    struct stat file;
    if (*length == 0 || !has_bad_sector(fd, &file)) {
        return 1;
    }
    off_t from = offset == NULL ? lseek(fd, 0, SEEK_CUR) : *offset;
    off_t sector = control->bad_offset / SECTOR_BYTES * SECTOR_BYTES;
    if (from < 0 || from >= file.st_size || from >= sector + SECTOR_BYTES) {
        return 1;
    }
    if (from >= sector) {
        errno = EIO;
        return 0;
    }
    if (*length > (size_t)(sector - from)) {
        *length = sector - from;
    }
    return 1;
}

/* These need no pointers from begin(), because other libraries may read before it has run. */
ssize_t read(int fd, void *bytes, size_t length) { return limit_read(fd, NULL, &length) ? syscall(SYS_read, fd, bytes, length) : -1; }

ssize_t pread(int fd, void *bytes, size_t length, off_t offset) {
    return limit_read(fd, &offset, &length) ? syscall(SYS_pread64, fd, bytes, length, offset) : -1;
}

ssize_t pread64(int fd, void *bytes, size_t length, off_t offset) { return pread(fd, bytes, length, offset); }

ssize_t sendfile(int to, int fd, off_t *offset, size_t length) {
    return limit_read(fd, offset, &length) ? syscall(SYS_sendfile, to, fd, offset, length) : -1;
}

ssize_t sendfile64(int to, int fd, off_t *offset, size_t length) { return sendfile(to, fd, offset, length); }

ssize_t copy_file_range(int fd, off_t *offset, int to, off_t *to_offset, size_t length, unsigned int flags) {
    return limit_read(fd, offset, &length) ? syscall(SYS_copy_file_range, fd, offset, to, to_offset, length, flags) : -1;
}

/* RocksDB reads CURRENT and the MANIFEST by this function, whose own calls of read() stay inside the C library. */
size_t fread_unlocked(void *items, size_t size, size_t count, FILE *stream) {
    struct stat file;
    if (size == 0 || !has_bad_sector(fileno(stream), &file)) {
        return fread(items, size, count, stream);
    }
    off_t from = ftello(stream);
    size_t length = size * count;
    size_t got = limit_read(fileno(stream), &from, &length) ? fread(items, size, length / size, stream) : 0;
    if (got < count && !feof(stream)) {
        stream->_flags |= _IO_ERR_SEEN;
        errno = EIO;
    }
    return got;
}
