package cluster

import (
	"context"
	"fmt"
	"slices"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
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

// RequireLeases fails if the node has a key whose lease doesn't exist. Nobody may grant a lease meanwhile.
func (t *Tenant) RequireLeases(ctx context.Context, node *Node) error {
	ctx, cancel := context.WithTimeout(ctx, Patience)
	defer cancel()
	// The leases come first, because one that ends in between takes its keys along.
	leases, err := t.Probe(node).Leases(ctx)
	if err != nil {
		return err
	}
	all, err := t.Probe(node).Get(ctx, "\x00", clientv3.WithFromKey(), clientv3.WithSerializable())
	if err != nil {
		return err
	}
	for _, kv := range all.Kvs {
		if kv.Lease != 0 && !slices.Contains(leases.Leases, clientv3.LeaseStatus{ID: clientv3.LeaseID(kv.Lease)}) {
			return fmt.Errorf("%s has the key %s without its lease %x", node.Name, kv.Key, kv.Lease)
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
