package cluster

import (
	"bytes"
	"context"
	"errors"
	"fmt"

	"io.lattice/tools/robustness/raftlog"
)

const (
	// agedEntries are more than the 100,000 that a log has to retain, and lead to a checkpoint.
	agedEntries = 110_000
	// agingKey never exists, so its deletion leaves a tenant's history alone.
	agingKey = "key of old age"
	// agingAttemptsMax allows for elections just before the kill.
	agingAttemptsMax = 5
)

// Age fills the log of each group with tiny entries. Real writes would take many minutes, so it kills the
// nodes, appends copies of one real entry to their files, and starts them again. The cluster has to be ready.
func (c *Cluster) Age(ctx context.Context) error {
	var last error
	for range agingAttemptsMax {
		var tails []raftlog.Tail
		if tails, last = c.stopAtEqualLogs(ctx); last == nil {
			return c.extendLogs(ctx, tails)
		}
		if err := c.Recover(ctx, c.Tenants); err != nil {
			return err
		}
	}
	return fmt.Errorf("the logs can't be aged: %w", last)
}

// stopAtEqualLogs returns the tails of all logs. Each has a deletion of agingKey, and those of a group end alike.
func (c *Cluster) stopAtEqualLogs(ctx context.Context) ([]raftlog.Tail, error) {
	ctx, cancel := context.WithTimeout(ctx, Patience)
	defer cancel()
	for _, t := range c.Tenants {
		if _, err := t.Probe(c.Nodes[0]).Delete(ctx, agingKey); err != nil {
			return nil, err
		}
	}
	if err := errors.Join(c.Recover(ctx, c.Tenants), c.KillAll()); err != nil {
		return nil, err
	}
	var tails []raftlog.Tail
	for _, group := range c.Groups() {
		for i, node := range c.Nodes {
			log, err := node.raftLog(ctx, group)
			if err != nil {
				return nil, err
			}
			tail, err := log.Tail()
			if err != nil {
				return nil, err
			}
			if tail.Find(agingKey) == nil || i > 0 && !bytes.Equal(tail.Last(), tails[len(tails)-1].Last()) {
				return nil, fmt.Errorf("group %s was not at rest on %s", group, node.Name)
			}
			tails = append(tails, tail)
		}
	}
	return tails, nil
}

func (c *Cluster) extendLogs(ctx context.Context, tails []raftlog.Tail) error {
	var errs []error
	for _, tail := range tails {
		errs = append(errs, tail.Extend(tail.Find(agingKey), agedEntries, c.segmentBytes()))
	}
	for _, node := range c.Nodes {
		errs = append(errs, node.Disk.Sync())
	}
	if err := errors.Join(errs...); err != nil {
		return err
	}
	return c.Recover(ctx, c.Tenants)
}
