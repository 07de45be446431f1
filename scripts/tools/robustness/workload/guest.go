package workload

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"

	"io.lattice/tools/robustness/cluster"
	"io.lattice/tools/robustness/history"
)

const (
	permitPauseMax = 2 * time.Second
	guestPauseMax  = 200 * time.Millisecond
)

// warden grants the guest some keys and takes them away again.
type warden struct {
	recorder *Recorder
	tenant   *cluster.Tenant
	random   *rand.Rand
}

// The keys that the guest may use now and then, which others use too.
var guestFrom, guestEnd = key(keyCount / 2), key(keyCount)

func (w *warden) work(ctx context.Context) {
	for allowed := true; ctx.Err() == nil; allowed = !allowed {
		// What can't be done now is tried again with the next one.
		_ = w.permit(ctx, allowed)
		rest(ctx, upTo(w.random, permitPauseMax))
	}
}

// permit tries until it has worked, or ctx has ended.
func (w *warden) permit(ctx context.Context, allowed bool) error {
	for deadline := time.Now().Add(cluster.Patience); ; time.Sleep(guestPauseMax) {
		w.recorder.addPermit(history.Permit{Begin: w.recorder.Now(), Allowed: allowed})
		node := w.tenant.Cluster.Nodes[w.random.IntN(len(w.tenant.Cluster.Nodes))]
		limited, cancel := context.WithTimeout(context.Background(), callLimit)
		err := w.tenant.Permit(limited, node, allowed, guestFrom, guestEnd)
		cancel()
		if err == nil {
			w.recorder.permitted()
			return nil
		}
		if ctx.Err() != nil || time.Now().After(deadline) {
			return err
		}
	}
}

// guest reads and writes these keys all the time.
type guest struct {
	caller
	requests *requests
}

func (g *guest) work(ctx context.Context) {
	random := g.requests.random
	for ctx.Err() == nil {
		step := history.Step{Do: history.Get, Key: key(keyCount/2 + random.IntN(keyCount/2))}
		if random.IntN(2) == 0 {
			step.Do, step.Value = history.Put, g.requests.value()
		}
		g.call(context.WithoutCancel(ctx), single(step))
		rest(ctx, upTo(random, guestPauseMax))
	}
}

// AwaitRights takes the guest's keys away and gives them back, which has to count on each node at once. After Stop.
func (w *Workload) AwaitRights() error {
	if !w.tenant.Secured {
		return nil
	}
	keys := &warden{recorder: w.recorder, tenant: w.tenant, random: w.newRandom()}
	for _, allowed := range []bool{false, true} {
		if err := keys.permit(context.Background(), allowed); err != nil {
			return err
		}
		for _, node := range w.tenant.Cluster.Nodes {
			client, err := w.connect(cluster.Guest, node)
			if err != nil {
				return err
			}
			if err := hasRights(client, allowed); err != nil {
				return fmt.Errorf("%s: %w", node.Name, err)
			}
		}
	}
	return nil
}

func hasRights(client *clientv3.Client, allowed bool) error {
	for deadline := time.Now().Add(cluster.Patience); ; time.Sleep(guestPauseMax) {
		limited, cancel := context.WithTimeout(context.Background(), callLimit)
		_, err := client.Get(limited, guestFrom)
		cancel()
		denied := errors.Is(err, rpctypes.ErrPermissionDenied)
		switch {
		case err == nil && !allowed:
			return errors.New("the guest reads what was taken away")
		case denied && allowed:
			return errors.New("the guest is refused what was granted")
		case err == nil || denied:
			return nil
		case time.Now().After(deadline):
			return err
		}
	}
}
