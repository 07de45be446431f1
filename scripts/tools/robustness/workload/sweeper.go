package workload

import (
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
	// SweeperTenant is the tenant of Sweep. Its many keys would slow down the checks of another tenant's calls.
	SweeperTenant = "sweeper"

	// sweptKeys are enough for a deletion that Lattice writes in several steps (SweepLimits).
	sweptKeys     = 8000
	sweptPerTxn   = 125
	sweptPrefix   = "swept/"
	sweepDelayMax = 3 * time.Second
	// turnKey is put by every transaction.
	turnKey = "turn"
)

// Sweep puts many keys, deletes them by one call, and compacts that deletion while the nodes are
// still writing it. It appends all changes to the log, and outlasts faults.
//
// It must be the tenant's only client. Each of its transactions applies only on top of the one before,
// so it knows the history without a watch, however often it has to repeat a call.
func Sweep(ctx context.Context, recorder *Recorder, tenant *cluster.Tenant, nodes []*cluster.Node, log *model.Log, random *rand.Rand) error {
	from := log.Last()
	requests, err := planSweep(log)
	if err != nil {
		return err
	}
	client, err := tenant.Connect(cluster.Root, nodes...)
	if err != nil {
		return err
	}
	defer client.Close()
	rest(ctx, upTo(random, sweepDelayMax))
	for i, request := range requests {
		revision := from + 1 + int64(i)
		if err := commit(ctx, client, request, revision); err != nil {
			return fmt.Errorf("tenant %s can't write revision %d: %w", tenant.Name, revision, err)
		}
	}
	recorder.willCompact(log.Last())
	return persist(ctx, func(ctx context.Context) error {
		if _, err := client.Compact(ctx, log.Last()); err != nil && !errors.Is(err, rpctypes.ErrCompacted) {
			return fmt.Errorf("tenant %s can't compact: %w", tenant.Name, err)
		}
		return nil
	})
}

// planSweep returns the transactions of a sweep, and appends their changes to the log.
func planSweep(log *model.Log) ([]history.Request, error) {
	puts := make([]history.Step, sweptKeys)
	for i := range puts {
		puts[i] = history.Step{Do: history.Put, Key: fmt.Sprintf("%s%05d", sweptPrefix, i)}
	}
	deletion := history.Step{Do: history.Delete, Key: sweptPrefix, End: clientv3.GetPrefixRangeEnd(sweptPrefix)}
	var requests []history.Request
	// A compaction keeps the changes of its own revision, so one more transaction follows the deletion.
	for _, steps := range append(slices.Collect(slices.Chunk(puts, sweptPerTxn)), []history.Step{deletion}, nil) {
		before := log.At(log.Last())
		guard := history.Compare{Key: turnKey, Target: history.ByMod, Relation: "="}
		if turn := before.Get(turnKey); turn != nil {
			guard.Number = turn.Mod
		}
		request := history.Request{
			Txn: true, If: []history.Compare{guard}, Then: append([]history.Step{{Do: history.Put, Key: turnKey}}, steps...),
		}
		_, changes := model.Execute(before, log.Last(), request)
		if err := log.Append(changes); err != nil {
			return nil, err
		}
		requests = append(requests, request)
	}
	return requests, nil
}

// commit sends a transaction until it gets a response, which has to name the revision.
func commit(ctx context.Context, client *clientv3.Client, request history.Request, revision int64) error {
	var response clientv3.OpResponse
	err := persist(ctx, func(ctx context.Context) (err error) {
		response, err = client.Do(ctx, request.ToEtcd())
		return err
	})
	if err == nil && response.Txn().Header.Revision != revision {
		return fmt.Errorf("the response has revision %d", response.Txn().Header.Revision)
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
