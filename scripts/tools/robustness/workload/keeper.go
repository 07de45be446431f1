package workload

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"io.lattice/tools/robustness/cluster"
	"io.lattice/tools/robustness/history"
)

const (
	keepPauseMax = 2 * time.Second
	// compactBehind is how much history a compaction leaves at most.
	compactBehind = 100
	// compactBehindBackup is the same with a backup. It is so little that the backup mostly lacks what is compacted.
	compactBehindBackup = 5
	snapshotLimit       = 10 * time.Second
)

// keeper does what an operator does now and then: it compacts, defragments, saves snapshots and moves the leader.
type keeper struct {
	recorder *Recorder
	tenant   *cluster.Tenant
	nodes    []*cluster.Node
	random   *rand.Rand
	dir      string
}

func (k *keeper) work(ctx context.Context) error {
	for {
		rest(ctx, upTo(k.random, keepPauseMax))
		if ctx.Err() != nil {
			return nil
		}
		node := k.nodes[k.random.IntN(len(k.nodes))]
		limited, cancel := context.WithTimeout(context.Background(), snapshotLimit)
		var err error
		// Whether these work while there are faults is seen by what the nodes store afterwards.
		switch dice := k.random.IntN(6); {
		case dice < 3:
			_ = k.compact(limited, node)
		case dice == 3 || !k.administers():
			_, err = k.snapshot(limited, node)
		case dice == 4:
			_, _ = k.tenant.Probe(node).Defragment(limited, node.Endpoint())
		default:
			k.moveLeader(limited, node)
		}
		cancel()
		if err != nil {
			return err
		}
	}
}

// administers reports whether the tenant may do what concerns all tenants.
func (k *keeper) administers() bool { return k.tenant.Name == cluster.DefaultTenant }

// prove does each once where nothing stands in its way, and fails if it never works.
func (k *keeper) prove() error {
	node := k.nodes[k.random.IntN(len(k.nodes))]
	tasks := map[string]func(context.Context) error{
		"compaction": func(ctx context.Context) error { return k.compact(ctx, node) },
		"snapshot": func(ctx context.Context) error {
			broken, err := k.snapshot(ctx, node)
			return errors.Join(broken, err)
		},
	}
	if k.administers() {
		tasks["defragmentation"] = func(ctx context.Context) error {
			_, err := k.tenant.Probe(node).Defragment(ctx, node.Endpoint())
			return err
		}
	}
	for name, task := range tasks {
		for deadline := time.Now().Add(cluster.Patience); ; time.Sleep(upTo(k.random, failedPauseMax)) {
			limited, cancel := context.WithTimeout(context.Background(), snapshotLimit)
			err := task(limited)
			cancel()
			if err == nil {
				break
			}
			if time.Now().After(deadline) {
				return fmt.Errorf("%v after the last fault, no %s works on %s: %w", cluster.Patience, name, node.Name, err)
			}
		}
	}
	return nil
}

// compact drops only what some watch of everything has been told of already, so that the log stays whole.
func (k *keeper) compact(ctx context.Context, node *cluster.Node) error {
	behind := int64(compactBehind)
	if k.tenant.Cluster.Backup {
		behind = compactBehindBackup
	}
	revision := k.recorder.Followed() - k.random.Int64N(behind)
	if revision <= k.recorder.Compacted() {
		return nil
	}
	compaction := history.Compaction{Begin: k.recorder.Now(), Revision: revision, Fate: history.Answered}
	k.recorder.willCompact(revision)
	var options []clientv3.CompactOption
	if k.random.IntN(2) == 0 {
		options = append(options, clientv3.WithCompactPhysical())
	}
	_, err := k.tenant.Probe(node).Compact(ctx, revision, options...)
	if err != nil {
		compaction.Fate = fateOf(err)
	}
	compaction.End = k.recorder.Now()
	k.recorder.addCompaction(compaction)
	return err
}

// snapshot saves one and reads it. A stream that breaks off is no snapshot.
func (k *keeper) snapshot(ctx context.Context, node *cluster.Node) (broken, failed error) {
	taken := history.Snapshot{Node: node.Name, Begin: k.recorder.Now()}
	stream, err := k.tenant.Probe(node).Snapshot(ctx)
	if err != nil {
		return err, nil
	}
	file, err := os.CreateTemp(k.dir, "snapshot-*.db")
	if err != nil {
		return nil, err
	}
	path := file.Name()
	_, broken = io.Copy(file, stream)
	if err := errors.Join(file.Close(), stream.Close()); err != nil {
		return nil, err
	}
	if broken != nil {
		return broken, os.Remove(path)
	}
	if err := taken.ReadSnapshot(path); err != nil {
		taken.Error = err.Error()
	}
	k.recorder.addSnapshot(taken)
	return nil, os.Remove(path)
}

// moveLeader may fail for many reasons; elections are what counts.
func (k *keeper) moveLeader(ctx context.Context, node *cluster.Node) {
	status, err := k.tenant.Probe(node).Status(ctx, node.Endpoint())
	if err != nil {
		return
	}
	for _, other := range k.nodes {
		if status.Leader == status.Header.MemberId && other != node {
			if target, err := k.tenant.Probe(other).Status(ctx, other.Endpoint()); err == nil {
				_, _ = k.tenant.Probe(node).MoveLeader(ctx, target.Header.MemberId)
			}
			return
		}
	}
}
