// Package disk has what a node's files are on: a file system of its own that can be full, and, for servers that call the C
// library, syncs that are slow, fail or hang, a bad sector, and power cuts that take back what wasn't synced.
package disk

import (
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"sync/atomic"

	"golang.org/x/sys/unix"
)

const (
	roomy     = "4g"
	pageBytes = 4096
	// controlBytes is the size of struct control in preload/disk.c.
	controlBytes = 32
)

// What a sync does, as preload/disk.c has it.
const (
	works int64 = iota
	fails
	hangs
)

// Disk is a node's.
type Disk struct {
	// Data is where the node's files belong.
	Data string
	// control has what the preloaded library reads and writes.
	control string
	file    *os.File
	full    atomic.Bool
}

// New mounts an empty disk below a folder.
func New(folder string) (*Disk, error) {
	d := &Disk{Data: filepath.Join(folder, "disk"), control: filepath.Join(folder, "disk-control")}
	if err := errors.Join(os.MkdirAll(d.Data, 0o755), os.MkdirAll(filepath.Join(d.control, "undo"), 0o755)); err != nil {
		return nil, err
	}
	if err := unix.Mount("disk", d.Data, "tmpfs", 0, "size="+roomy); err != nil {
		return nil, fmt.Errorf("%s can't be mounted: %w", d.Data, err)
	}
	return d, d.openControl()
}

// openControl creates the control file of a disk without faults.
func (d *Disk) openControl() (err error) {
	if d.file, err = os.Create(filepath.Join(d.control, "control")); err != nil {
		return err
	}
	return d.file.Truncate(controlBytes)
}

// Environment of processes that have preload/disk.c loaded: without, only the disk's room can be changed.
func (d *Disk) Environment() []string {
	return []string{"ROBUSTNESS_DISK=" + d.control, "ROBUSTNESS_DATA=" + d.Data}
}

func (d *Disk) set(sync, delayMicros int64) error {
	var numbers [16]byte
	binary.NativeEndian.PutUint64(numbers[:8], uint64(sync))
	binary.NativeEndian.PutUint64(numbers[8:], uint64(delayMicros))
	_, err := d.file.WriteAt(numbers[:], 0)
	return err
}

// Slow lets each sync take longer.
func (d *Disk) Slow(micros int64) error { return d.set(works, micros) }

// Fail lets syncs fail.
func (d *Disk) Fail() error { return d.set(fails, 0) }

// Hang lets syncs wait.
func (d *Disk) Hang() error { return d.set(hangs, 0) }

// Used returns the bytes that all files take.
func (d *Disk) Used() (int64, error) {
	var found unix.Statfs_t
	err := unix.Statfs(d.Data, &found)
	return (int64(found.Blocks) - int64(found.Bfree)) * found.Bsize, err
}

// Fill leaves room for a few pages.
func (d *Disk) Fill(pages int64) error {
	used, err := d.Used()
	if err != nil {
		return err
	}
	d.full.Store(true)
	return d.resize(fmt.Sprint(used + pages*pageBytes))
}

// makeRoom lets files be written to a disk that is full. What it returns takes back the room that is left then.
func (d *Disk) makeRoom() (func() error, error) {
	if !d.full.Load() {
		return func() error { return nil }, nil
	}
	var given unix.Statfs_t
	if err := unix.Statfs(d.Data, &given); err != nil {
		return nil, err
	}
	return func() error {
		if !d.full.Load() {
			return nil
		}
		var found unix.Statfs_t
		if err := unix.Statfs(d.Data, &found); err != nil {
			return err
		}
		return d.resize(fmt.Sprint(max(int64(given.Blocks), int64(found.Blocks)-int64(found.Bfree)) * found.Bsize))
	}, d.resize(roomy)
}

// Heal lets the disk work, with room for everything.
func (d *Disk) Heal() error {
	d.full.Store(false)
	return errors.Join(d.set(works, 0), d.resize(roomy))
}

func (d *Disk) resize(size string) error {
	if err := unix.Mount("disk", d.Data, "tmpfs", unix.MS_REMOUNT, "size="+size); err != nil {
		return fmt.Errorf("%s can't be given %s bytes: %w", d.Data, size, err)
	}
	return nil
}

// Keep copies the files to a folder that outlives the disk.
func (d *Disk) Keep(folder string) error {
	if output, err := exec.Command("cp", "-a", d.Data, folder).CombinedOutput(); err != nil {
		return fmt.Errorf("%s can't be kept: %w: %s", d.Data, err, output)
	}
	return nil
}

// Sync makes all files safe from a power cut. The node must not be running.
func (d *Disk) Sync() error { return d.forget() }

// Wipe removes all files, as a new disk has none.
func (d *Disk) Wipe() error {
	entries, err := os.ReadDir(d.Data)
	for _, entry := range entries {
		err = errors.Join(err, os.RemoveAll(filepath.Join(d.Data, entry.Name())))
	}
	return errors.Join(err, d.forget())
}

// Close unmounts it, which needs that nobody uses it.
func (d *Disk) Close() error {
	return errors.Join(d.file.Close(), unix.Unmount(d.Data, 0))
}
