package operator

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"io.lattice/tools/robustness/backup"
	"io.lattice/tools/robustness/history"
	"io.lattice/tools/robustness/site"
)

const writePause = 100 * time.Millisecond

// upgrade replaces the program node by node, in a random order. In each mixed state, every node must serve
// every tenant, the backup must continue, and a tenant must be able to move.
func (o *Operator) upgrade() error {
	wanderer := o.add(o.newName(), second)
	if err := inOrder(func() error { return o.apply("tenant/create", creation(wanderer, second)) }, o.serve); err != nil {
		return err
	}
	for _, i := range o.random.Perm(len(o.Nodes())) {
		err := inOrder(func() error { return o.upgradeNode(o.Nodes()[i]) }, func() error { return o.move(wanderer, false) })
		if err != nil {
			return err
		}
	}
	return inOrder(o.awaitOneLife, func() error { return o.drillWith(false, true) }, o.checkBackup)
}

func (o *Operator) upgradeNode(node *site.Node) error {
	before, err := o.marks()
	if err != nil {
		return err
	}
	o.note("upgrade", "%s", node.Name)
	node.Program = o.site.Program
	stop := o.startLoad()
	err = inOrder(func() error { return site.End(syscall.SIGTERM, node) }, func() error { return site.Start([]*site.Node{node}) })
	if err := errors.Join(err, stop()); err != nil {
		return err
	}
	after, err := o.marks()
	if err != nil {
		return err
	}
	for name, earlier := range before {
		if mark := after[name]; mark.Timeline != earlier.Timeline || mark.Gaps != 0 {
			return &Breach{living, fmt.Errorf("tenant %s had the %v, and has the %v", name, earlier, mark)}
		}
	}
	return o.serve()
}

// marks saves all tenants, and returns their marks.
func (o *Operator) marks() (marks map[string]history.Mark, err error) {
	if err := o.save(); err != nil {
		return nil, err
	}
	err = o.founder().AwaitGRPC(func(ctx context.Context, client *clientv3.Client) (err error) {
		if marks, err = backup.Marks(ctx, []*clientv3.Client{client}); err == nil && len(marks) <= len(o.tenants) {
			err = fmt.Errorf("only these marks are known: %v", marks)
		}
		return err
	})
	return marks, err
}

// startLoad lets every tenant write through every node. The model must not be used until stop has returned.
// A put is repeated until it is acknowledged, so the model stays exact.
func (o *Operator) startLoad() (stop func() error) {
	var (
		writers sync.WaitGroup
		stopped atomic.Bool
		mu      sync.Mutex
		failure error
		puts    int
	)
	for _, node := range o.Nodes() {
		for _, t := range o.tenants {
			prefix := o.unique("load")
			writers.Go(func() {
				for i := 0; !stopped.Load(); i++ {
					key := fmt.Sprint(prefix, "/", i)
					err := o.put(node, t, key, t.owner)
					mu.Lock()
					t.content[key], failure = t.owner, errors.Join(failure, err)
					puts++
					mu.Unlock()
					time.Sleep(writePause)
				}
			})
		}
	}
	return func() error {
		stopped.Store(true)
		writers.Wait()
		o.steps[len(o.steps)-1].Details += fmt.Sprintf(" during %d puts", puts)
		return failure
	}
}

// awaitOneLife waits until all nodes name the same life.
func (o *Operator) awaitOneLife() error {
	lives := map[string]string{}
	for _, node := range o.Nodes() {
		err := node.AwaitGRPC(func(ctx context.Context, client *clientv3.Client) error {
			life, err := backup.Life(ctx, client)
			if lives[node.Name] = life; err == nil && (life == "" || life != lives[o.founder().Name]) {
				err = fmt.Errorf("the nodes do not all report the same incarnation of the cluster: %v", lives)
			}
			return err
		})
		if err != nil {
			return err
		}
	}
	return nil
}
