package fault

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"time"

	"io.lattice/tools/robustness/cluster"
)

const (
	// scrubBytesPerSecond is the rate at which a node verifies its stores.
	scrubBytesPerSecond = 4 << 20
	// scrubRoundsMax covers the round that has just passed the file, and the one that finds the damage.
	scrubRoundsMax = 2
	// detectionSlack covers a start and the pauses between those rounds, even on a busy machine.
	detectionSlack = 2 * time.Minute
	repairPoll     = 20 * time.Millisecond
	// detectionLine is part of what a node logs when it finds damage.
	detectionLine = "is damaged"
)

// The stages that a Damage may reach. A file may be deleted before or after the detection, and then needs no repair.
const (
	Injected = "injected"
	Detected = "detected"
	// Interrupted says that the node was killed during the repair.
	Interrupted = "interrupted"
	Repaired    = "repaired"
)

// Stages returns the stages that the damage has reached, in order. They are complete once AwaitRepair has returned.
func (d *Damage) Stages() []string {
	return slices.DeleteFunc([]string{Injected, Detected, Interrupted, Repaired}, func(stage string) bool { return !d.reached[stage] })
}

// StoreError reports damage that a node does not find or does not repair, or that no fault has caused.
type StoreError struct{ error }

// AwaitRepair waits until the spoiled file has left the database and the node is no longer damaged. The
// other faults must have ended. It returns the last time at which the damage was still unnoticed, if any.
func (d *Damage) AwaitRepair(ctx context.Context, c *cluster.Cluster) (unnoticed time.Time, err error) {
	if d == nil || d.hit == nil {
		return unnoticed, nil
	}
	defer func() { err = errors.Join(err, d.noteDetection()) }()
	store := d.hit.store
	used, err := store.Node.Disk.Used()
	if err != nil {
		return unnoticed, err
	}
	detectionMax := detectionSlack + time.Duration(scrubRoundsMax*used/scrubBytesPerSecond)*time.Second
	for began := time.Now(); ; {
		if err := c.Revive(); err != nil {
			return unnoticed, err
		}
		live, err := d.hit.isLive()
		if err != nil {
			return unnoticed, err
		}
		damaged, repaired, err := store.Marks()
		if err != nil {
			return unnoticed, err
		}
		d.reached[Repaired] = repaired && !damaged
		var pending error
		switch {
		case damaged:
			pending, d.reached[Detected] = fmt.Errorf("%v is still marked as damaged", store), true
			err = c.Exclusively(func() error { return d.interrupt(ctx, c) })
		case live && time.Since(began) > detectionMax:
			err = &StoreError{fmt.Errorf("after %v, %s still uses %s, and has not marked it as damaged", detectionMax, store.Node.Name, d.hit.path)}
		case live:
			unnoticed = time.Now()
		default:
			if pending = store.Node.RequireIntact(ctx); pending == nil {
				return unnoticed, nil
			}
		}
		if err == nil && pending != nil && time.Since(later(began, unnoticed)) > cluster.Patience {
			err = &StoreError{fmt.Errorf("after %v, %w", cluster.Patience, pending)}
		}
		if err != nil {
			return unnoticed, err
		}
		select {
		case <-ctx.Done():
			return unnoticed, ctx.Err()
		case <-time.After(repairPoll):
		}
	}
}

func later(a, b time.Time) time.Time {
	if a.After(b) {
		return a
	}
	return b
}

// isLive reports whether the database still has the spoiled file. Another file may have taken its name.
func (h *hit) isLive() (bool, error) {
	found, err := os.Stat(h.path)
	if errors.Is(err, fs.ErrNotExist) {
		return false, nil
	}
	return err == nil && os.SameFile(found, h.file), err
}

// noteDetection reads the node's log, because the mark may have come and gone during the other faults.
func (d *Damage) noteDetection() error {
	log, err := os.ReadFile(d.hit.store.Node.Log())
	if err != nil {
		return err
	}
	d.reached[Detected] = d.reached[Detected] || d.reached[Repaired] || bytes.Contains(log[d.hit.logBytes:], []byte(detectionLine))
	return nil
}

// CheckStores fails with a StoreError if a store is damaged, or was repaired although the round's damage, which
// may be nil, has not hit it. A repair would otherwise hide damage that Lattice has caused or passed on.
func CheckStores(c *cluster.Cluster, d *Damage) error {
	for _, node := range c.Nodes {
		stores, err := node.Stores()
		if err != nil {
			return err
		}
		for _, store := range stores {
			switch damaged, repaired, err := store.Marks(); {
			case err != nil:
				return err
			case damaged:
				return &StoreError{fmt.Errorf("%v is marked as damaged at the end of the round", store)}
			case repaired && (d == nil || d.hit == nil || d.hit.store != store):
				return &StoreError{fmt.Errorf("%v was repaired, although no fault has damaged it", store)}
			}
		}
	}
	return nil
}

// Forget deletes the node's record of the repair, so that a later round may damage the same store. The
// node reads that record only at its start, so Forget restarts it and waits until it serves the tenants.
func (d *Damage) Forget(ctx context.Context, c *cluster.Cluster, tenants []*cluster.Tenant) error {
	if d == nil || !d.reached[Repaired] {
		return nil
	}
	store := d.hit.store
	if err := errors.Join(c.Kill(store.Node), store.ForgetRepair()); err != nil {
		return err
	}
	return c.Recover(ctx, tenants)
}
