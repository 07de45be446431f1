package workload

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"io.lattice/tools/robustness/cluster"
	"io.lattice/tools/robustness/history"
)

// Of each kind as many talk to one node each, and as many to all.
const (
	callersPerNode  = 2
	watchersPerNode = 2
)

// Workload is a number of clients of one tenant at work.
type Workload struct {
	recorder *Recorder
	tenant   *cluster.Tenant
	seed     uint64
	random   *rand.Rand
	// from is the revision from which on history may be read and watched.
	from int64

	stop    context.CancelFunc
	calling sync.WaitGroup

	// last revision that the watchers have to reach; 0 while there are new ones.
	last     atomic.Int64
	watching sync.WaitGroup
	mu       sync.Mutex
	failures []error

	opened []*clientv3.Client
	// each writes on a node of its own, after the faults.
	writers []writer
	keeper  *keeper
}

// Round describes the circumstances of a workload.
type Round struct {
	Seed uint64
	// Staying are the nodes that are members throughout the round.
	Staying []*cluster.Node
	// Joining becomes a member during the round, and Leaving is removed. Both may be nil.
	Joining, Leaving *cluster.Node
	// Tenants is the number of tenants with a workload. They share the volume of large values.
	Tenants int
	// Source is the etcd that the tenant follows, or nil.
	Source *cluster.Cluster
	// Dir is a place for files.
	Dir string
}

// Start lets clients of all nodes work until Stop and Finish. The default tenant, or one that follows an etcd,
// has clients of each single node besides.
//
// from is a revision from which on history may be read.
func Start(recorder *Recorder, tenant *cluster.Tenant, from int64, round Round) (*Workload, error) {
	ctx, stop := context.WithCancel(context.Background())
	stream := uint64(1 + slices.Index(tenant.Cluster.Tenants, tenant))
	w := &Workload{
		recorder: recorder, tenant: tenant, seed: round.Seed, random: rand.New(rand.NewPCG(round.Seed, stream)), from: from, stop: stop,
	}
	if err := w.startAll(ctx, round); err != nil {
		w.Stop()
		return nil, errors.Join(err, w.Close())
	}
	k := &keeper{recorder: recorder, tenant: tenant, nodes: round.Staying, random: w.newRandom(), dir: round.Dir}
	w.calling.Go(func() { w.failed(k.work(ctx)) })
	w.keeper = &keeper{recorder: recorder, tenant: tenant, nodes: round.Staying, random: w.newRandom(), dir: round.Dir}
	return w, nil
}

func (w *Workload) startAll(ctx context.Context, round Round) error {
	all, err := w.connect(cluster.Worker, round.Staying...)
	if err != nil {
		return err
	}
	w.startClients(ctx, all, "")
	f := &filler{caller: w.newCaller(all, ""), random: w.newRandom(), seed: w.seed, pause: fillPause * time.Duration(round.Tenants)}
	w.calling.Go(func() { f.work(ctx) })
	for _, node := range w.tenant.Cluster.Nodes {
		client, err := w.connect(cluster.Worker, node)
		if err != nil {
			return err
		}
		if node == round.Joining || node == round.Leaving {
			// Watches and leases are left out, because the node doesn't serve them throughout.
			c := w.newCaller(client, node.Name)
			c.learner = node == round.Joining
			w.startCaller(ctx, c)
		} else if w.tenant.Name == cluster.DefaultTenant || round.Source != nil {
			w.startClients(ctx, client, node.Name)
		}
		if node != round.Leaving {
			last := w.newCaller(client, node.Name)
			w.writers = append(w.writers, writer{last, w.newRequests(last)})
		}
	}
	if round.Source != nil {
		return w.startStraggler(ctx, round.Source)
	}
	if w.tenant.Secured {
		return w.startGuest(ctx)
	}
	return nil
}

// startStraggler starts a client that keeps writing to a followed etcd. The tenant must have whatever
// etcd acknowledges. The client does not read, because etcd's data is old after the switch.
func (w *Workload) startStraggler(ctx context.Context, source *cluster.Cluster) error {
	client, err := source.Tenants[0].Connect(cluster.Worker, source.Nodes...)
	if err != nil {
		return err
	}
	w.opened = append(w.opened, client)
	c := w.newCaller(client, "")
	r := w.newRequests(c)
	w.calling.Go(func() {
		for ctx.Err() == nil {
			longest := pauseMax
			if c.call(context.Background(), single(history.Step{Do: history.Put, Key: r.key(), Value: r.value()})).Fate != history.Answered {
				longest = failedPauseMax
			}
			rest(ctx, upTo(r.random, longest))
		}
	})
	return nil
}

func (w *Workload) startCaller(ctx context.Context, c caller) {
	r := w.newRequests(c)
	w.calling.Go(func() { c.work(ctx, r) })
}

// startClients starts one set of all kinds of work. name is the client's only node, or empty.
func (w *Workload) startClients(ctx context.Context, client *clientv3.Client, name string) {
	for range callersPerNode {
		w.startCaller(ctx, w.newCaller(client, name))
	}
	l := &leaser{caller: w.newCaller(client, name)}
	l.requests = w.newRequests(l.caller)
	w.calling.Go(func() { l.work(ctx) })
	p := &prober{caller: w.newCaller(client, name)}
	p.requests = w.newRequests(p.caller)
	w.calling.Go(func() { p.work(ctx) })
	for range watchersPerNode {
		watcher := &watcher{
			recorder: w.recorder, client: client, node: name, random: w.newRandom(),
			oldest: w.from + 1, last: &w.last, shared: w.tenant.Cluster.Server.SharedStreams(),
		}
		w.watching.Go(func() { w.failed(watcher.work()) })
	}
}

// AwaitUpkeep waits until a compaction, a defragmentation and a snapshot have worked.
func (w *Workload) AwaitUpkeep() error { return w.keeper.prove() }

// Ease says whether callers are to take their time: nodes that start on a busy machine need it more than they do.
func (w *Workload) Ease(easy bool) { w.recorder.easy.Store(easy) }

// AwaitWrites waits until each node has answered a write.
func (w *Workload) AwaitWrites() error {
	for _, writer := range w.writers {
		if err := writer.await(); err != nil {
			return err
		}
	}
	return nil
}

func (w *Workload) startGuest(ctx context.Context) error {
	client, err := w.connect(cluster.Guest, w.tenant.Cluster.Nodes...)
	if err != nil {
		return err
	}
	g := &guest{caller: w.newCaller(client, "")}
	g.guest = true
	g.requests = w.newRequests(g.caller)
	w.calling.Go(func() { g.work(ctx) })
	keys := &warden{recorder: w.recorder, tenant: w.tenant, random: w.newRandom()}
	w.calling.Go(func() { keys.work(ctx) })
	return nil
}

func (w *Workload) connect(user string, nodes ...*cluster.Node) (*clientv3.Client, error) {
	client, err := w.tenant.Connect(user, nodes...)
	if err == nil {
		w.opened = append(w.opened, client)
	}
	return client, err
}

func (w *Workload) newCaller(client *clientv3.Client, node string) caller {
	return caller{recorder: w.recorder, client: client, number: w.recorder.NewClient(), node: node}
}

func (w *Workload) newRequests(c caller) *requests {
	// A relay may reach another member at each call, so its serializable reads can go back.
	direct := slices.ContainsFunc(w.tenant.Cluster.Nodes, func(node *cluster.Node) bool { return node.Name == c.node && !node.MayRelay() })
	return &requests{
		random: w.newRandom(), name: fmt.Sprintf("%d.%d", w.seed, c.number),
		oldest: w.from, newest: w.from, known: map[string]history.KV{}, serializable: direct,
	}
}

func (w *Workload) newRandom() *rand.Rand {
	return rand.New(rand.NewPCG(w.random.Uint64(), w.random.Uint64()))
}

func (w *Workload) failed(err error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.failures = append(w.failures, err)
}

// Stop lets each caller finish its last call.
func (w *Workload) Stop() {
	w.stop()
	w.calling.Wait()
}

// Finish waits until each watcher has been told of everything up to a revision.
func (w *Workload) Finish(last int64) error {
	w.last.Store(last)
	w.watching.Wait()
	return errors.Join(w.failures...)
}

// Close ends the watchers and the connections, after Stop.
func (w *Workload) Close() error {
	w.last.Store(abandoned)
	var errs []error
	for _, client := range w.opened {
		errs = append(errs, client.Close())
	}
	w.watching.Wait()
	return errors.Join(errs...)
}
