// The cgroups that enforce the option -budget.

package main

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/sys/unix"
)

const cgroups = "/sys/fs/cgroup"

// cgroup is the folder of a memory cgroup.
type cgroup string

// newCgroup makes a cgroup below that of this process, so that the limits on this process still apply to the member.
// In version 2, Linux allows that only in the root cgroup.
func newCgroup(name string, bytes int64, dataDir string) (cgroup, error) {
	var disk unix.Statfs_t
	if err := unix.Statfs(dataDir, &disk); err != nil {
		return "", err
	}
	if disk.Type == unix.TMPFS_MAGIC {
		return "", fmt.Errorf("the files in %s would count as memory, so pass a -dir on a disk", dataDir)
	}
	own, err := os.ReadFile("/proc/self/cgroup")
	if err != nil {
		return "", err
	}
	parent, unified := memoryCgroup(string(own))
	limit, swap, swapBytes := "memory.limit_in_bytes", "memory.memsw.limit_in_bytes", bytes
	if unified {
		limit, swap, swapBytes = "memory.max", "memory.swap.max", 0
	}
	g := cgroup(filepath.Join(parent, name))
	if err := os.Mkdir(string(g), 0o755); err != nil {
		return "", err
	}
	if err := g.set(limit, bytes); err != nil {
		return "", errors.Join(err, g.remove())
	}
	// A kernel that does not account for swap lacks the file.
	if err := g.set(swap, swapBytes); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return "", errors.Join(err, g.remove())
	}
	return g, nil
}

// memoryCgroup reads the text of /proc/PID/cgroup, and returns the folder and whether it is of version 2.
func memoryCgroup(text string) (folder string, unified bool) {
	folder = cgroups
	for line := range strings.Lines(text) {
		fields := strings.SplitN(strings.TrimSpace(line), ":", 3)
		if slices.Contains(strings.Split(fields[1], ","), "memory") {
			return filepath.Join(cgroups, "memory", fields[2]), false
		}
		if fields[1] == "" {
			folder = filepath.Join(cgroups, fields[2])
		}
	}
	return folder, true
}

func (g cgroup) set(name string, value int64) error {
	file, err := os.OpenFile(filepath.Join(string(g), name), os.O_WRONLY, 0)
	if err != nil {
		return err
	}
	_, err = fmt.Fprint(file, value)
	return errors.Join(err, file.Close())
}

// around returns a command that enters the cgroup, and then becomes the given command.
func (g cgroup) around(command []string) []string {
	return append([]string{"sh", "-c", `echo $$ >"$0/cgroup.procs" && exec "$@"`, string(g)}, command...)
}

// remove works once the cgroup's processes have ended.
func (g cgroup) remove() error { return os.Remove(string(g)) }
