package workload

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"

	"io.lattice/tools/robustness/cluster"
	"io.lattice/tools/robustness/history"
	"io.lattice/tools/robustness/model"
)

const (
	// SweeperTenant is the tenant of a Sweeper. Its many keys would slow down the checks of another tenant's calls.
	SweeperTenant = "sweeper"

	// sweptKeys are enough for a deletion that Lattice writes in several steps (SweepLimits).
	sweptKeys     = 8000
	sweptPerTxn   = 125
	sweptPrefix   = "swept/"
	sweepDelayMax = 3 * time.Second
	churnPrefix   = "churn/"
	churnPause    = 50 * time.Millisecond
	// turnKey is put by every transaction.
	turnKey = "turn"
)

// Sweeper deletes keys and compacts the deletions at once. It appends all changes to the log, and
// outlasts faults.
//
// It must be the tenant's only client. Each of its transactions applies only on top of the one before,
// so it knows the history without a watch, however often it has to repeat a call.
type Sweeper struct {
	recorder *Recorder
	tenant   string
	client   *clientv3.Client
	log      *model.Log
}

// NewSweeper connects to the nodes.
func NewSweeper(recorder *Recorder, tenant *cluster.Tenant, nodes []*cluster.Node, log *model.Log) (*Sweeper, error) {
	client, err := tenant.Connect(cluster.Root, nodes...)
	return &Sweeper{recorder, tenant.Name, client, log}, err
}

// Close ends the connections.
func (s *Sweeper) Close() { _ = s.client.Close() }

// Sweep puts many keys, deletes them by one call, and compacts that deletion while the nodes are
// still writing it.
func (s *Sweeper) Sweep(ctx context.Context, random *rand.Rand) error {
	puts := make([]history.Step, sweptKeys)
	for i := range puts {
		puts[i] = history.Step{Do: history.Put, Key: fmt.Sprintf("%s%05d", sweptPrefix, i)}
	}
	deletion := history.Step{Do: history.Delete, Key: sweptPrefix, End: clientv3.GetPrefixRangeEnd(sweptPrefix)}
	// A compaction keeps the changes of its own revision, so one more transaction follows the deletion.
	planned, err := s.plan(append(slices.Collect(slices.Chunk(puts, sweptPerTxn)), []history.Step{deletion}, nil)...)
	if err != nil {
		return err
	}
	rest(ctx, upTo(random, sweepDelayMax))
	return s.play(ctx, planned)
}

// Churn replaces one key by a new one and compacts, again and again. A move that copies such a key
// and misses its deletion brings the key back for good. The last change begins after stop was closed.
func (s *Sweeper) Churn(ctx context.Context, stop <-chan struct{}) error {
	for stopped := false; !stopped; {
		select {
		case <-stop:
			stopped = true
		case <-time.After(churnPause):
		}
		// Only the known key is deleted, because a range would also remove those that have come back.
		steps := []history.Step{{Do: history.Put, Key: fmt.Sprint(churnPrefix, s.log.Last())}}
		for _, old := range s.log.At(s.log.Last()).Range(churnPrefix, clientv3.GetPrefixRangeEnd(churnPrefix)) {
			steps = append(steps, history.Step{Do: history.Delete, Key: old.Key})
		}
		planned, err := s.plan(steps, nil)
		if err == nil {
			err = s.play(ctx, planned)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// plan returns a transaction for each list of steps, and appends their changes to the log.
func (s *Sweeper) plan(transactions ...[]history.Step) ([]history.Request, error) {
	var requests []history.Request
	for _, steps := range transactions {
		before := s.log.At(s.log.Last())
		guard := history.Compare{Key: turnKey, Target: history.ByMod, Relation: "="}
		if turn := before.Get(turnKey); turn != nil {
			guard.Number = turn.Mod
		}
		request := history.Request{
			Txn: true, If: []history.Compare{guard}, Then: append([]history.Step{{Do: history.Put, Key: turnKey}}, steps...),
		}
		_, changes := model.Execute(before, s.log.Last(), request)
		if err := s.log.Append(changes); err != nil {
			return nil, err
		}
		requests = append(requests, request)
	}
	return requests, nil
}

// play commits the transactions with which the log ends, and compacts at the last one.
func (s *Sweeper) play(ctx context.Context, planned []history.Request) error {
	last := s.log.Last()
	for i, request := range planned {
		revision := last - int64(len(planned)-1-i)
		if err := s.commit(ctx, request, revision); err != nil {
			return fmt.Errorf("tenant %s can't write revision %d: %w", s.tenant, revision, err)
		}
	}
	s.recorder.willCompact(last)
	if err := s.compact(ctx, last); err != nil {
		return fmt.Errorf("tenant %s can't compact revision %d: %w", s.tenant, last, err)
	}
	return nil
}

// RevisionError reports a response that doesn't follow from the transactions that were acknowledged before.
type RevisionError struct{ Found string }

func (e *RevisionError) Error() string {
	return e.Found
}

// compact repeats the compaction of an acknowledged revision until it gets a response.
func (s *Sweeper) compact(ctx context.Context, revision int64) error {
	var lost error
	err := persist(ctx, func(ctx context.Context) error {
		_, err := s.client.Compact(ctx, revision)
		if errors.Is(err, rpctypes.ErrFutureRev) {
			lost = &RevisionError{"the store lacks that revision, although it was acknowledged"}
		}
		if lost != nil || errors.Is(err, rpctypes.ErrCompacted) {
			return nil
		}
		return err
	})
	return cmp.Or(lost, err)
}

// commit sends a transaction until it gets a response, which has to name the revision.
func (s *Sweeper) commit(ctx context.Context, request history.Request, revision int64) error {
	var response clientv3.OpResponse
	err := persist(ctx, func(ctx context.Context) (err error) {
		response, err = s.client.Do(ctx, request.ToEtcd())
		return err
	})
	if err == nil && response.Txn().Header.Revision != revision {
		return &RevisionError{fmt.Sprint("the response has revision ", response.Txn().Header.Revision)}
	}
	return err
}

// persist repeats a call until it succeeds, ctx ends, or the cluster's patience is over.
func persist(ctx context.Context, call func(context.Context) error) error {
	ctx, cancel := context.WithTimeout(ctx, cluster.Patience)
	defer cancel()
	for {
		limited, cancel := context.WithTimeout(ctx, callLimit)
		err := call(limited)
		cancel()
		if err == nil || ctx.Err() != nil {
			return err
		}
		rest(ctx, failedPauseMax)
	}
}
