// Package rogue is a tenant that misbehaves: it tries to make a node keep or do more than its share,
// in each way that docs/limits.md lists. The other tenants' checks show whether that does harm.
package rogue

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc"

	"io.lattice/tools/robustness/cluster"
)

// Name is the tenant's name.
const Name = "rogue"

// Spec describes the tenant, which shares the default tenant's group. Mostly its rate has no limit,
// so that the other limits have to hold by themselves.
func Spec(random *rand.Rand) cluster.TenantSpec {
	return cluster.TenantSpec{Name: Name, Group: "g1", QuotaBytes: quotaBytes, RequestsPerSecond: []int{0, 0, 0, 2000}[random.IntN(4)]}
}

const (
	quotaBytes = 8 << 20
	perRound   = 4
	// refusedPause keeps a refused client from using up the processors that it shares with the nodes.
	refusedPause = 50 * time.Millisecond
	// windowBytes is what a stream receives while its client doesn't read.
	windowBytes = 64 << 10

	// The tenant always has many short keys and a few large values. Other keys are junk.
	shortPrefix, shortKeys, keysPerTxn  = "short/", 20_000, 125
	largePrefix, largeKeys, largeLength = "large/", 4, 400_000
	junkPrefix                          = "junk/"
)

// abuse is one way to misbehave. It runs until its context ends, and is started again if it returns
// earlier. It returns a breach if the node has allowed what it must refuse.
type abuse struct {
	name string
	run  func(context.Context, *session) error
	// needsPlane is true if the abuse needs a control plane.
	needsPlane bool
}

var abuses = []abuse{
	{name: "writes", run: sendWrites},
	{name: "scans", run: sendScans},
	{name: "oversized", run: sendOversized},
	{name: "leases", run: grantLeases},
	{name: "keepalives", run: ignoreKeepalives},
	{name: "watchers", run: createWatchers},
	{name: "streams", run: openStreams},
	{name: "unread-events", run: ignoreEvents},
	{name: "unread-ranges", run: ignoreRanges},
	{name: "unread-snapshots", run: ignoreSnapshots},
	{name: "lock-waiters", run: awaitLocks},
	{name: "observers", run: observeElections},
	{name: "alarms", run: raiseAlarms},
	{name: "users", run: addUsers},
	{name: "tokens", run: logIn},
	{name: "costly-txns", run: sendCostlyTxns},
	{name: "large-writes", run: sendLargeWrites},
	{name: "connections", run: openConnections},
	{name: "large-json", run: postLargeJSON},
	{name: "unfinished-bodies", run: leaveBodiesUnfinished},
	{name: "disarm", run: disarmAlarms},
	{name: "administer", run: administer},
	{name: "lost-access", run: watchWithoutAccess, needsPlane: true},
}

// Names returns the abuses that are possible in a cluster.
func Names(setup cluster.Setup) []string {
	var names []string
	for _, a := range abuses {
		if !a.needsPlane || setup.ControlPlane != "" {
			names = append(names, a.name)
		}
	}
	return names
}

// Draw chooses the abuses of a round from some names.
func Draw(random *rand.Rand, names []string) []string {
	names = slices.Clone(names)
	random.Shuffle(len(names), func(i, j int) { names[i], names[j] = names[j], names[i] })
	return names[:min(perRound, len(names))]
}

// breach reports that a node has allowed what it must refuse.
type breach string

func (b breach) Error() string { return string(b) }

// session is the tenant's root user, connected to one node.
type session struct {
	*clientv3.Client
	tenant *cluster.Tenant
	node   *cluster.Node
}

func connect(ctx context.Context, tenant *cluster.Tenant, node *cluster.Node) (*session, error) {
	client, err := tenant.Dial(ctx, cluster.Root, []*cluster.Node{node}, grpc.WithStaticStreamWindowSize(windowBytes))
	return &session{client, tenant, node}, err
}

// Prepare writes the tenant's keys to a cluster that is ready, and turns its authentication on.
func Prepare(ctx context.Context, c *cluster.Cluster) error {
	ctx, cancel := context.WithTimeout(ctx, cluster.Patience)
	defer cancel()
	client := c.Tenant(Name).Probe(c.Nodes[0])
	var batches [][]clientv3.Op
	for i := range largeKeys {
		batches = append(batches, []clientv3.Op{clientv3.OpPut(fmt.Sprint(largePrefix, i), strings.Repeat("x", largeLength))})
	}
	short := make([]clientv3.Op, shortKeys)
	for i := range short {
		short[i] = clientv3.OpPut(fmt.Sprint(shortPrefix, i), "")
	}
	for _, puts := range slices.AppendSeq(batches, slices.Chunk(short, keysPerTxn)) {
		if _, err := client.Txn(ctx).Then(puts...).Commit(); err != nil {
			return fmt.Errorf("the rogue tenant's keys can't be written: %w", err)
		}
	}
	_, userErr := client.UserAdd(ctx, cluster.Root, cluster.Root)
	_, grantErr := client.UserGrantRole(ctx, cluster.Root, cluster.Root)
	_, enableErr := client.AuthEnable(ctx)
	return errors.Join(userErr, grantErr, enableErr)
}

// Start runs the named abuses, each against one of the nodes. The returned function ends them, and
// reports what the nodes have allowed although they must refuse it.
func Start(random *rand.Rand, tenant *cluster.Tenant, nodes []*cluster.Node, names []string) (stop func() error) {
	ctx, cancel := context.WithCancel(context.Background())
	breaches := make([]error, len(abuses))
	var running sync.WaitGroup
	for i, a := range abuses {
		if slices.Contains(names, a.name) {
			node := nodes[random.IntN(len(nodes))]
			running.Go(func() { breaches[i] = a.repeat(ctx, tenant, node) })
		}
	}
	return func() error {
		cancel()
		running.Wait()
		return errors.Join(breaches...)
	}
}

// repeat ignores all errors except breaches, because refusals and faults are expected.
func (a abuse) repeat(ctx context.Context, tenant *cluster.Tenant, node *cluster.Node) error {
	for ; ctx.Err() == nil; rest(ctx, 10*refusedPause) {
		s, err := connect(ctx, tenant, node)
		if err != nil {
			continue
		}
		err = a.run(ctx, s)
		_ = s.Close()
		if found := breach(""); errors.As(err, &found) {
			return fmt.Errorf("%s on %s: %w", a.name, node.Name, found)
		}
	}
	return nil
}

// Tidy disarms the alarms and deletes the junk, so that the next round's abuses find room. It needs a cluster that is ready.
// A tenant that stays over its quota is no error, so nothing is reported.
func Tidy(ctx context.Context, c *cluster.Cluster) {
	ctx, cancel := context.WithTimeout(ctx, 10*time.Second)
	defer cancel()
	s, err := connect(ctx, c.Tenant(Name), c.Nodes[0])
	if err != nil {
		return
	}
	defer s.Close()
	_, _ = s.AlarmDisarm(ctx, &clientv3.AlarmMember{})
	if deleted, err := s.Delete(ctx, junkPrefix, clientv3.WithPrefix()); err == nil {
		_, _ = s.Compact(ctx, deleted.Header.Revision, clientv3.WithCompactPhysical())
	}
}

func rest(ctx context.Context, pause time.Duration) {
	select {
	case <-ctx.Done():
	case <-time.After(pause):
	}
}

// flood repeats a call on many goroutines until ctx ends.
func flood(ctx context.Context, goroutines int, call func() error) error {
	var running sync.WaitGroup
	for range goroutines {
		running.Go(func() {
			for ctx.Err() == nil {
				if call() != nil {
					rest(ctx, time.Duration(goroutines)*time.Millisecond+refusedPause)
				}
			}
		})
	}
	running.Wait()
	return nil
}

// hoard opens something many times, and keeps all of it open until ctx ends.
func hoard(ctx context.Context, count int, open func() error) error {
	for range count {
		if ctx.Err() == nil && open() != nil {
			rest(ctx, refusedPause)
		}
	}
	<-ctx.Done()
	return nil
}

func uniqueName() string { return fmt.Sprintf("%016x", rand.Uint64()) }
