package workload

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc"

	"io.lattice/tools/robustness/cluster"
)

const (
	// floodBeginMax lets a flood begin among the first faults of its round.
	floodBeginMax = time.Second
	// floodKey never exists.
	floodKey = "flood"
	// retryLimit is so short that the nodes are left with calls for which nobody waits.
	retryLimit = 20 * time.Millisecond
)

// floodKind is a call that a runaway client repeats. The number of calls bounds the time that it takes from the processors.
//
// The checks trace each revision to a recorded call, and compare the order of all those calls. So no kind makes a
// revision: the writes pass the queues and the log, and then find that their condition is false.
type floodKind struct {
	name            string
	inFlight, calls int
	limit           time.Duration
	call            func(ctx context.Context, client *clientv3.Client, from int64) error
}

var floodKinds = []floodKind{
	{"small-writes", 300, 1500, callLimit, writeNothing(1, 256)},
	{"large-writes", 8, 24, callLimit, writeNothing(1, 200_000)},
	{"transactions", 30, 100, callLimit, writeNothing(100, 100)},
	{"retries", 100, 1500, retryLimit, writeNothing(1, 256)},
	{"lists", 100, 1000, callLimit, listKeys},
	{"replays", 30, 200, callLimit, replayEvents},
}

func writeNothing(puts, valueBytes int) func(context.Context, *clientv3.Client, int64) error {
	steps := make([]clientv3.Op, puts)
	for i := range steps {
		steps[i] = clientv3.OpPut(fmt.Sprint(floodKey, "/", i), strings.Repeat("x", valueBytes))
	}
	return func(ctx context.Context, client *clientv3.Client, _ int64) error {
		_, err := client.Txn(ctx).If(clientv3.Compare(clientv3.Version(floodKey), ">", 0)).Then(steps...).Commit()
		return err
	}
}

func listKeys(ctx context.Context, client *clientv3.Client, _ int64) error {
	_, err := client.Get(ctx, "", clientv3.WithPrefix(), clientv3.WithKeysOnly())
	return err
}

// replayEvents watches the callers' keys from an old revision, or from the oldest that is left. It leaves after the first events.
func replayEvents(ctx context.Context, client *clientv3.Client, from int64) error {
	for {
		response := <-client.Watch(ctx, key(0), clientv3.WithRange(key(keyCount)), clientv3.WithRev(from))
		if response.CompactRevision <= from {
			return errors.Join(response.Err(), ctx.Err())
		}
		from = response.CompactRevision
	}
}

// Flood is a runaway client of a checked tenant. It calls from another address than the tenant's other clients.
type Flood struct {
	kind  floodKind
	after time.Duration
	nodes []*cluster.Node

	begun, answered atomic.Int64
}

// DrawFlood chooses the kind of a flood, its start, and whether it calls one of the nodes or all.
func DrawFlood(random *rand.Rand, nodes []*cluster.Node) *Flood {
	f := &Flood{kind: floodKinds[random.IntN(len(floodKinds))], after: upTo(random, floodBeginMax), nodes: nodes}
	if random.IntN(2) == 0 {
		f.nodes = []*cluster.Node{nodes[random.IntN(len(nodes))]}
	}
	return f
}

// Run floods the tenant, and returns early if ctx ends. Watchers replay from the revision after from.
// It reports no errors, because refusals and faults are expected.
func (f *Flood) Run(ctx context.Context, tenant *cluster.Tenant, from int64) {
	user := ""
	if tenant.Secured {
		user = cluster.Worker
	}
	dialer := net.Dialer{LocalAddr: &net.TCPAddr{IP: tenant.Cluster.Wire.SecondClientAddress().AsSlice()}}
	due := time.Now().Add(f.after)
	client, err := tenant.Dial(ctx, user, f.nodes, grpc.WithContextDialer(func(ctx context.Context, address string) (net.Conn, error) {
		return dialer.DialContext(ctx, "tcp", address)
	}))
	if err != nil {
		return
	}
	defer client.Close()
	rest(ctx, time.Until(due))
	var callers sync.WaitGroup
	for range f.kind.inFlight {
		callers.Go(func() {
			for ctx.Err() == nil && f.begun.Add(1) <= int64(f.kind.calls) {
				ctx, cancel := context.WithTimeout(ctx, f.kind.limit)
				if f.kind.call(ctx, client, from+1) == nil {
					f.answered.Add(1)
				}
				cancel()
			}
		})
	}
	callers.Wait()
}

func (f *Flood) String() string {
	target := "all nodes"
	if len(f.nodes) == 1 {
		target = f.nodes[0].Name
	}
	return fmt.Sprintf("flood of %s on %s after %.1f s (%d of %d calls answered)",
		f.kind.name, target, f.after.Seconds(), f.answered.Load(), min(f.begun.Load(), int64(f.kind.calls)))
}
