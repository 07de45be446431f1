#include "machine.h"

#include "text.h"

#include <sched.h>
#include <string.h>
#include <unistd.h>

#define CGROUPS "/sys/fs/cgroup"

// Returns the folders of this process's cgroup and of its ancestors, in versions 1 and 2. In a
// container, only the topmost one may exist, and it is then the container's own.
static struct words cgroup_folders(const char *controller) {
    const char *text = read_file("/proc/self/cgroup");
    struct words lines = split(text == NULL ? "" : text, "\n");
    struct words folders = {0};
    for (size_t i = 0; i < lines.count; i++) {
        // A line is NUMBER:CONTROLLERS:PATH, without controllers in version 2.
        const char *names = strchr(lines.items[i], ':');
        const char *path = names == NULL ? NULL : strchr(++names, ':');
        if (path == NULL) {
            continue;
        }
        const char *listed = format(",%.*s,", (int)(path - names), names);
        if (path != names && strstr(listed, format(",%s,", controller)) == NULL) {
            continue;
        }
        const char *folder = path == names ? CGROUPS : format(CGROUPS "/%s", controller);
        append(&folders, folder);
        struct words steps = split(path + 1, "/");
        for (size_t step = 0; step < steps.count; step++) {
            folder = format("%s/%s", folder, steps.items[step]);
            append(&folders, folder);
        }
    }
    return folders;
}

// Returns the number in a column of a file, or 0 if there is none, as for "max" and "-1".
static long long number_in(const char *folder, const char *name, size_t column) {
    const char *text = read_file(format("%s/%s", folder, name));
    struct words columns = split(text == NULL ? "" : text, " \n");
    return column < columns.count ? size_of(columns.items[column]) : 0;
}

static long long limited(long long value, long long limit) {
    return limit > 0 && limit < value ? limit : value;
}

static long long processors_of(long long quota, long long period) {
    return period == 0 ? 0 : (quota + period - 1) / period;
}

long long available_memory(void) {
    long long bytes = (long long)sysconf(_SC_PHYS_PAGES) * sysconf(_SC_PAGESIZE);
    struct words folders = cgroup_folders("memory");
    for (size_t i = 0; i < folders.count; i++) {
        bytes = limited(bytes, number_in(folders.items[i], "memory.max", 0));
        bytes = limited(bytes, number_in(folders.items[i], "memory.limit_in_bytes", 0));
    }
    return bytes;
}

long long available_processors(void) {
    cpu_set_t allowed;
    long long count = sched_getaffinity(0, sizeof(allowed), &allowed) == 0
                          ? CPU_COUNT(&allowed)
                          : sysconf(_SC_NPROCESSORS_ONLN);
    struct words folders = cgroup_folders("cpu");
    for (size_t i = 0; i < folders.count; i++) {
        const char *folder = folders.items[i];
        count = limited(count, processors_of(number_in(folder, "cpu.max", 0),
                                             number_in(folder, "cpu.max", 1)));
        count = limited(count, processors_of(number_in(folder, "cpu.cfs_quota_us", 0),
                                             number_in(folder, "cpu.cfs_period_us", 0)));
    }
    return count;
}

bool has_huge_pages_on_request(void) {
    const char *mode = read_file("/sys/kernel/mm/transparent_hugepage/enabled");
    const char *size = read_file("/sys/kernel/mm/transparent_hugepage/hpage_pmd_size");
    return mode != NULL && strstr(mode, "[madvise]") != NULL && size != NULL &&
           equals(size, "2097152\n");
}
