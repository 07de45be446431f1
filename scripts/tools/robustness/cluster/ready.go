package cluster

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"
)

// BehindError tells of a node that names an older revision than another did before: it stores something else, or its reads are
// stale.
type BehindError struct {
	Node             string
	Revision, Newest int64
}

func (e *BehindError) Error() string {
	return fmt.Sprintf("%s answers with revision %d, after another node did with %d", e.Node, e.Revision, e.Newest)
}

// Revive starts the members that don't run, after the end of all faults. A member that has ended
// because of a fault has no excuse to end again. It fails with an EndedError if one had no excuse.
func (c *Cluster) Revive() error {
	return c.Exclusively(func() error {
		for _, node := range c.Nodes {
			ended := node.process != nil && !node.process.Running() && !node.removed
			if err := c.Start(node); err != nil {
				return err
			}
			if ended {
				node.excused = false
			}
		}
		return nil
	})
}

// Survived fails with an EndedError if a node has ended by itself without an excuse.
func (c *Cluster) Survived() error {
	var errs []error
	for _, node := range c.Nodes {
		errs = append(errs, node.surprise())
	}
	return errors.Join(errs...)
}

// Recover makes the nodes that a fault has removed members again, and waits until every node serves
// the tenants. No node has an excuse to end after that.
func (c *Cluster) Recover(ctx context.Context, tenants []*Tenant) error {
	if err := c.Revive(); err != nil {
		return err
	}
	for _, node := range c.Nodes {
		if node.removed {
			if err := c.rejoin(ctx, node); err != nil {
				return err
			}
		}
	}
	for _, t := range tenants {
		if _, err := t.AwaitReady(ctx); err != nil {
			return err
		}
	}
	for _, node := range c.Nodes {
		node.excused = false
	}
	return nil
}

// AwaitReady waits until every node answers a linearizable read, and returns the revision that the
// last one named. It fails with a BehindError if that isn't the newest.
func (t *Tenant) AwaitReady(ctx context.Context) (int64, error) {
	ctx, cancel := context.WithTimeout(ctx, Patience)
	defer cancel()
	var newest int64
	// Twice, so that each node is asked after all others.
	for _, node := range slices.Concat(t.Cluster.Nodes, t.Cluster.Nodes) {
		revision, err := t.awaitReady(ctx, node)
		if err != nil {
			return 0, err
		}
		if revision < newest {
			return 0, &BehindError{node.Name, revision, newest}
		}
		newest = revision
	}
	return newest, nil
}

func (t *Tenant) awaitReady(ctx context.Context, node *Node) (int64, error) {
	for {
		attempt, cancel := context.WithTimeout(ctx, probeLimit)
		answer, err := t.Probe(node).Get(attempt, "probe")
		cancel()
		if err == nil {
			return answer.Header.Revision, nil
		}
		// Any of them may be what this one waits for.
		if err := t.Cluster.Revive(); err != nil {
			return 0, err
		}
		select {
		case <-ctx.Done():
			return 0, fmt.Errorf("%s doesn't serve tenant %s (%w): %w\n%s",
				node.Name, t.Name, context.Cause(ctx), err, tail(node.Log(), logTailSize))
		case <-time.After(probePause):
		}
	}
}
