package cluster

import (
	"context"
	"fmt"
	"time"
)

// AwaitLeaseEnds waits until no node has any of these leases, whose time is over.
func (t *Tenant) AwaitLeaseEnds(ctx context.Context, over map[int64]bool) error {
	ctx, cancel := context.WithTimeout(ctx, Patience)
	defer cancel()
	for _, node := range t.Cluster.Nodes {
		for {
			left, err := t.leasesOf(ctx, node, over)
			if left == 0 && err == nil {
				break
			}
			select {
			case <-ctx.Done():
				return fmt.Errorf("%s has lease %x %v after its time, or doesn't say (%v)", node.Name, left, Patience, err)
			case <-time.After(probePause):
			}
		}
	}
	return nil
}

// leasesOf returns one of some leases that the node still has; 0 if it has none.
func (t *Tenant) leasesOf(ctx context.Context, node *Node, some map[int64]bool) (int64, error) {
	all, err := t.Probe(node).Leases(ctx)
	if err != nil {
		return 0, err
	}
	for _, lease := range all.Leases {
		if some[int64(lease.ID)] {
			return int64(lease.ID), nil
		}
	}
	return 0, nil
}
