package workload

import (
	"context"
	"fmt"
	"sync"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"io.lattice/tools/robustness/cluster"
	"io.lattice/tools/robustness/history"
)

const followPause = 10 * time.Millisecond

// Follower watches all keys through one node, for as long as the node is a member: what followers see is the log that all else is
// held against. It goes on where it was when its watch ends.
type Follower struct {
	recorder *Recorder
	client   *clientv3.Client
	node     *cluster.Node
	number   int
	stop     context.CancelFunc
	ended    chan struct{}

	mu      sync.Mutex
	watches []history.Watch
	reached int64
}

// Follow begins with the events after a revision.
func Follow(recorder *Recorder, tenant *cluster.Tenant, node *cluster.Node, after int64) *Follower {
	ctx, stop := context.WithCancel(context.Background())
	f := &Follower{
		recorder: recorder, client: tenant.Probe(node), node: node, number: recorder.NewClient(),
		stop: stop, ended: make(chan struct{}), reached: after,
	}
	go func() {
		defer close(f.ended)
		for ctx.Err() == nil {
			f.watch(ctx)
		}
	}()
	return f
}

func (f *Follower) watch(ctx context.Context) {
	request := history.WatchRequest{Key: "\x00", End: "\x00", Revision: f.reached + 1, Previous: true, Silent: true}
	f.mu.Lock()
	f.watches = append(f.watches, history.Watch{
		Client: f.number, Node: f.node.Name, User: f.client.Username, Begin: f.recorder.Now(), Request: request,
	})
	f.mu.Unlock()
	answers := f.client.Watch(ctx, request.Key, clientv3.WithFromKey(), clientv3.WithRev(request.Revision),
		clientv3.WithPrevKV(), clientv3.WithCreatedNotify())
	for answer := range answers {
		f.take(history.WatchAnswerFromEtcd(f.recorder.Now(), answer))
	}
	if ctx.Err() == nil {
		f.mu.Lock()
		f.watches[len(f.watches)-1].EndedByItself(f.recorder.Now())
		f.mu.Unlock()
	}
}

func (f *Follower) take(answer history.WatchAnswer) {
	f.mu.Lock()
	defer f.mu.Unlock()
	watch := &f.watches[len(f.watches)-1]
	watch.Answers = append(watch.Answers, answer)
	for _, event := range answer.Events {
		f.reached = max(f.reached, event.KV.Mod)
	}
	// What compaction has removed can't be watched any more.
	f.reached = max(f.reached, answer.Compacted-1)
	if answer.Compacted == 0 {
		f.recorder.follow(f.reached)
	}
}

// Await waits until the follower has been told of everything up to a revision.
func (f *Follower) Await(revision int64) error {
	for deadline := time.Now().Add(cluster.Patience); ; time.Sleep(followPause) {
		f.mu.Lock()
		reached := f.reached
		f.mu.Unlock()
		if reached >= revision {
			return nil
		}
		if time.Now().After(deadline) {
			return fmt.Errorf("a watch on %s stands at revision %d, %v after the store was at %d", f.node.Name, reached, cluster.Patience, revision)
		}
	}
}

// Watches returns all that the follower has been told.
func (f *Follower) Watches() []history.Watch {
	f.mu.Lock()
	defer f.mu.Unlock()
	copied := make([]history.Watch, len(f.watches))
	copy(copied, f.watches)
	return copied
}

// Stop ends the watch.
func (f *Follower) Stop() {
	f.stop()
	<-f.ended
}
