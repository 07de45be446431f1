/*
 * Loaded into a process before the C library (LD_PRELOAD): notes what each sync makes durable, so that a test can tell
 * what a power cut would leave. Nothing is really synced.
 *
 * LATTICE_SYNC_ROOT names the folder whose files count, LATTICE_SYNC_NOTES the one for the notes: for the inode N
 * dN lists a folder's entries, iN is a file's content, and pN a link to the file, so that N isn't used again.
 */
#define _GNU_SOURCE
#include <dirent.h>
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;

static int note_folder(const char *path, const char *next) {
    FILE *note = fopen(next, "w");
    DIR *folder = opendir(path);
    if (note == NULL || folder == NULL) {
        return -1;
    }
    for (struct dirent *entry; (entry = readdir(folder)) != NULL;) {
        if (strcmp(entry->d_name, ".") != 0 && strcmp(entry->d_name, "..") != 0) {
            fprintf(note, "%llu %s\n", (unsigned long long)entry->d_ino, entry->d_name);
        }
    }
    closedir(folder);
    return fclose(note);
}

static int note_file(const char *link, const char *next) {
    static char buffer[1 << 16];
    int from = open(link, O_RDONLY | O_CLOEXEC);
    int to = open(next, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0644);
    ssize_t length = from < 0 || to < 0 ? -1 : 0;
    while (length >= 0 && (length = read(from, buffer, sizeof buffer)) > 0) {
        if (write(to, buffer, length) != length) {
            length = -1;
        }
    }
    close(from);
    close(to);
    return (int)length;
}

/* 0 if it was noted, 1 if it doesn't count, -1 with errno set if that failed. */
static int note(int fd) {
    const char *root = getenv("LATTICE_SYNC_ROOT");
    const char *notes = getenv("LATTICE_SYNC_NOTES");
    char link[64];
    char path[4096];
    struct stat found;
    snprintf(link, sizeof link, "/proc/self/fd/%d", fd);
    ssize_t length = readlink(link, path, sizeof path - 1);
    if (root == NULL || notes == NULL || length <= 0 || fstat(fd, &found) != 0) {
        return 1;
    }
    path[length] = '\0';
    if (strncmp(path, root, strlen(root)) != 0) {
        return 1;
    }
    char next[4096];
    char noted[4096];
    char pin[4096];
    unsigned long long inode = found.st_ino;
    int folder = S_ISDIR(found.st_mode);
    snprintf(next, sizeof next, "%s/next", notes);
    snprintf(noted, sizeof noted, "%s/%c%llu", notes, folder ? 'd' : 'i', inode);
    snprintf(pin, sizeof pin, "%s/p%llu", notes, inode);
    pthread_mutex_lock(&lock);
    int status = folder ? note_folder(path, next) : note_file(link, next);
    if (status == 0) {
        status = rename(next, noted);
    }
    if (status == 0 && !folder) {
        /* Fails for a file that is there already, or has been deleted. */
        (void)!linkat(AT_FDCWD, link, AT_FDCWD, pin, AT_SYMLINK_FOLLOW);
    }
    pthread_mutex_unlock(&lock);
    if (status != 0) {
        errno = EIO;
    }
    return status;
}

int fsync(int fd) {
    int status = note(fd);
    return status <= 0 ? status : ((int (*)(int))dlsym(RTLD_NEXT, "fsync"))(fd);
}

int fdatasync(int fd) {
    int status = note(fd);
    return status <= 0 ? status : ((int (*)(int))dlsym(RTLD_NEXT, "fdatasync"))(fd);
}

/* The inode of a folder that is gone may be that of the next one. */
int rmdir(const char *path) {
    const char *notes = getenv("LATTICE_SYNC_NOTES");
    struct stat found;
    int known = notes != NULL && stat(path, &found) == 0;
    int status = ((int (*)(const char *))dlsym(RTLD_NEXT, "rmdir"))(path);
    if (status == 0 && known) {
        char noted[4096];
        snprintf(noted, sizeof noted, "%s/d%llu", notes, (unsigned long long)found.st_ino);
        unlink(noted);
    }
    return status;
}
