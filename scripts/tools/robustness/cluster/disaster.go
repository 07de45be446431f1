package cluster

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"time"

	"golang.org/x/sys/unix"
)

// BackupInterval is how often the nodes write a tenant's changes to the backup.
const BackupInterval = time.Second

var restoredLine = regexp.MustCompile(`restored tenant (\S+) at revision (\d+)`)

// BackupDir is the folder to which all nodes write the continuous backup. It is on no node's disk.
func (c *Cluster) BackupDir() string { return filepath.Join(c.dir, "backup") }

// HideBackup makes the backup's folder empty and read-only, like a share that isn't mounted. Each
// call lasts until one call of RevealBackup.
func (c *Cluster) HideBackup() error {
	if err := os.MkdirAll(c.BackupDir(), 0o700); err != nil {
		return err
	}
	return unix.Mount("outage", c.BackupDir(), "tmpfs", unix.MS_RDONLY, "")
}

// RevealBackup undoes one call of HideBackup.
func (c *Cluster) RevealBackup() error { return unix.Unmount(c.BackupDir(), unix.MNT_DETACH) }

// KillAll kills all nodes at the same moment.
func (c *Cluster) KillAll() error {
	for _, node := range c.Nodes {
		c.Pause(node)
	}
	var errs []error
	for _, node := range c.Nodes {
		errs = append(errs, c.Kill(node))
	}
	return errors.Join(errs...)
}

// Restore wipes the disks of all nodes, which must not run, and prepares the nodes to found a cluster
// from the backup. It returns the revision that the command reports for each tenant.
func (c *Cluster) Restore(ctx context.Context) (map[string]int64, error) {
	lattice, isLattice := c.Server.(Lattice)
	if !isLattice {
		return nil, fmt.Errorf("%s has no continuous backup", c.Server.Name())
	}
	for _, node := range c.Nodes {
		node.joining = false
		if err := errors.Join(node.Disk.Wipe(), lattice.Prepare(node, c)); err != nil {
			return nil, err
		}
	}
	ctx, cancel := context.WithTimeout(ctx, Patience)
	defer cancel()
	// A copy costs much less than another restore.
	restored := lattice.dataDir(c.Nodes[0])
	// The checks compare the restored history with the recorded one, so it must keep its revisions.
	arguments := []string{"backup", "restore", "--from", c.BackupDir(), "--data-dir", restored, "--bump-revision", "0"}
	if c.Relays {
		// All nodes start from one copy, and not all of them are in the second group. Divide creates it again.
		arguments = append(arguments, "--single-group")
	}
	output, err := lattice.tool(ctx, c, arguments...).CombinedOutput()
	if err := errors.Join(err, os.WriteFile(filepath.Join(c.dir, "restore.log"), output, 0o644)); err != nil {
		return nil, fmt.Errorf("lattice backup restore failed: %w\n%s", err, output)
	}
	for _, node := range c.Nodes[1:] {
		if output, err := exec.CommandContext(ctx, "cp", "-a", restored, lattice.dataDir(node)).CombinedOutput(); err != nil {
			return nil, fmt.Errorf("%s can't be copied to %s: %w: %s", restored, node.Name, err, output)
		}
	}
	revisions := map[string]int64{}
	for _, line := range restoredLine.FindAllStringSubmatch(string(output), -1) {
		if revisions[line[1]], err = strconv.ParseInt(line[2], 10, 64); err != nil {
			return nil, err
		}
	}
	return revisions, nil
}
