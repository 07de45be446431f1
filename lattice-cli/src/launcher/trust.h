// Decides whether code may be loaded from a place that the program had to look for. Trusted users
// are root, the user who runs the program, and the program's owner, who could replace it anyway.
#pragma once

#include <stdbool.h>
#include <sys/types.h>

// Returns whether a path, which is not followed if it is a link, is a directory of a trusted user.
bool is_trusted_directory(const char *path, uid_t program_owner);

// Returns a file or directory through which an untrusted user could change anything in a tree, or
// NULL if there is none. The tree's parents and the targets of its links count too.
const char *find_untrusted(const char *tree, uid_t program_owner);
