#include "trust.h"

#include "glibc.h"
#include "text.h"

#include <dirent.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

// A tree that is deeper than this, as one with a loop of links is, is not trusted.
enum { DEPTH_MAX = 16 };

static const char *check_tree(const char *path, uid_t program_owner, int depth);

static bool has_trusted_owner(const struct stat *status, uid_t program_owner) {
    return status->st_uid == 0 || status->st_uid == geteuid() || status->st_uid == program_owner;
}

static bool is_shared(const struct stat *status) {
    return (status->st_mode & (S_IWGRP | S_IWOTH)) != 0;
}

bool is_trusted_directory(const char *path, uid_t program_owner) {
    struct stat status;
    return read_status(path, &status, AT_SYMLINK_NOFOLLOW) && S_ISDIR(status.st_mode) &&
           has_trusted_owner(&status, program_owner);
}

// A parent may be shared if it is sticky, as /tmp is: nobody can replace another's entry there.
static const char *check_parents(const char *path, uid_t program_owner) {
    for (const char *slash = path; slash != NULL; slash = strchr(slash + 1, '/')) {
        const char *parent = slash == path ? "/" : format("%.*s", (int)(slash - path), path);
        struct stat status;
        if (!read_status(parent, &status, AT_SYMLINK_NOFOLLOW) ||
            !has_trusted_owner(&status, program_owner) ||
            (is_shared(&status) && (status.st_mode & S_ISVTX) == 0)) {
            return parent;
        }
    }
    return NULL;
}

static const char *check_target(const char *path, uid_t program_owner, int depth) {
    const char *target = realpath(path, NULL);
    if (target == NULL) {
        return path;
    }
    const char *parent = check_parents(target, program_owner);
    return parent != NULL ? parent : check_tree(target, program_owner, depth);
}

static const char *check_entries(const char *path, uid_t program_owner, int depth) {
    DIR *directory = opendir(path);
    if (directory == NULL) {
        return path;
    }
    const char *found = NULL;
    for (struct dirent *entry; found == NULL && (entry = readdir(directory)) != NULL;) {
        if (!equals(entry->d_name, ".") && !equals(entry->d_name, "..")) {
            found = check_tree(format("%s/%s", path, entry->d_name), program_owner, depth + 1);
        }
    }
    closedir(directory);
    return found;
}

static const char *check_tree(const char *path, uid_t program_owner, int depth) {
    struct stat status;
    if (depth > DEPTH_MAX || !read_status(path, &status, AT_SYMLINK_NOFOLLOW)) {
        return path;
    }
    if (S_ISLNK(status.st_mode)) {
        return check_target(path, program_owner, depth + 1);
    }
    if (!has_trusted_owner(&status, program_owner) || is_shared(&status)) {
        return path;
    }
    return S_ISDIR(status.st_mode) ? check_entries(path, program_owner, depth) : NULL;
}

const char *find_untrusted(const char *tree, uid_t program_owner) {
    return check_target(tree, program_owner, 0);
}
