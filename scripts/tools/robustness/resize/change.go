package resize

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"io.lattice/tools/robustness/cluster"
)

const (
	attemptLimit = 10 * time.Second
	retryPause   = 100 * time.Millisecond
	diskPoll     = 5 * time.Millisecond
)

// Change plays a Plan on a cluster. Run has a goroutine of its own, beside the other faults.
type Change struct {
	Plan
	// Subject is the node that joins or leaves, and Staying are all others.
	Subject *cluster.Node
	Staying []*cluster.Node

	cluster *cluster.Cluster
	roster  cluster.Roster
	ballast *cluster.Ballast
	// powerCuts is true if the subject may lose what it hasn't synced.
	powerCuts bool
	// disturbing is true while the change keeps nodes down or cut off.
	disturbing atomic.Bool
	// guarded is true from the start of the promotion on.
	guarded atomic.Bool
}

// Prepare chooses the subject, and sets it up if it is new. No other goroutine may use the cluster
// meanwhile. powerCuts tells whether the round has a power cut.
func Prepare(plan Plan, c *cluster.Cluster, ballast *cluster.Ballast, powerCuts bool) (*Change, error) {
	change := &Change{Plan: plan, Staying: slices.Clone(c.Nodes), cluster: c, roster: c.Roster(), ballast: ballast, powerCuts: powerCuts}
	if plan.Kind == Remove {
		change.Subject = c.Nodes[plan.pick]
		change.Staying = slices.Delete(change.Staying, plan.pick, plan.pick+1)
		return change, nil
	}
	var err error
	change.Subject, err = c.Provide()
	return change, err
}

// Disturbing reports whether the change keeps nodes down or cut off at the moment.
func (c *Change) Disturbing() bool { return c.disturbing.Load() }

// Run makes the change, and repeats each step until it succeeds or ctx ends. It fails with a
// LostError if the subject loses data through its promotion.
func (c *Change) Run(ctx context.Context) error {
	if err := sleep(ctx, c.after); err != nil {
		return err
	}
	if c.Kind == Remove {
		return c.remove(ctx)
	}
	if err := c.add(ctx); err != nil || c.Kind == AddVoter {
		return err
	}
	return c.promote(ctx)
}

func (c *Change) add(ctx context.Context) error {
	add := func(ctx context.Context, via *cluster.Node) error {
		return c.roster.Add(ctx, via, c.Subject, c.Kind == AddLearner)
	}
	return inOrder(ctx,
		c.repeating("be added", add),
		c.killing(added),
		func(context.Context) error {
			return c.cluster.Exclusively(func() error { return c.cluster.Admit(c.Subject) })
		},
		c.storing(1),
		c.killing(started),
		c.storing(int64(c.share*float64(c.ballast.Bytes))),
		c.killing(fetching),
		// A node that already serves another group relays reads of the ballast while it still fetches it.
		c.storing(c.ballast.Bytes),
		c.repeating("fetch the data", c.servesBallast),
		c.repeating("catch up", c.reachesCurrentRevision()),
		c.killing(caughtUp))
}

func (c *Change) remove(ctx context.Context) error {
	remove := func(ctx context.Context, via *cluster.Node) error { return c.roster.Remove(ctx, via, c.Subject) }
	return inOrder(ctx,
		func(context.Context) error {
			return c.cluster.Exclusively(func() error { c.cluster.Dismiss(c.Subject); return nil })
		},
		together(c.repeating("be removed", remove), c.killing(removing)),
		c.killing(removed),
		func(context.Context) error {
			return c.cluster.Exclusively(func() error { return c.cluster.Retire(c.Subject) })
		})
}

// action is a part of a change.
type action func(context.Context) error

func inOrder(ctx context.Context, actions ...action) error {
	for _, next := range actions {
		if err := next(ctx); err != nil {
			return err
		}
	}
	return nil
}

// together runs two actions at the same time. A failure of one cancels the other.
func together(first, second action) action {
	return func(ctx context.Context) error {
		ctx, cancel := context.WithCancel(ctx)
		defer cancel()
		ended := make(chan error)
		for _, each := range []action{first, second} {
			go func() { ended <- each(ctx) }()
		}
		if err := <-ended; err != nil {
			cancel()
			<-ended
			return err
		}
		return <-ended
	}
}

// repeating makes an attempt through one staying node after the other until one succeeds.
func (c *Change) repeating(goal string, attempt func(ctx context.Context, via *cluster.Node) error) action {
	return func(ctx context.Context) error {
		var last error
		for i := 0; ; i++ {
			limited, cancel := context.WithTimeout(ctx, attemptLimit)
			err := attempt(limited, c.Staying[i%len(c.Staying)])
			cancel()
			if err == nil {
				return nil
			}
			if last == nil || ctx.Err() == nil {
				last = err
			}
			if sleep(ctx, retryPause) != nil {
				return fmt.Errorf("%s can't %s: %w", c.Subject.Name, goal, last)
			}
		}
	}
}

// storing waits until the subject's files take that many bytes.
func (c *Change) storing(bytes int64) action {
	return func(ctx context.Context) error {
		for {
			used, err := c.Subject.Disk.Used()
			if err != nil || used >= bytes {
				return err
			}
			if sleep(ctx, diskPoll) != nil {
				return fmt.Errorf("%s can't fetch the data: it stores only %d bytes", c.Subject.Name, used)
			}
		}
	}
}

func (c *Change) servesBallast(ctx context.Context, _ *cluster.Node) error {
	missing, err := c.ballast.Missing(ctx, c.Subject)
	if err == nil && missing > 0 {
		return fmt.Errorf("it lacks %d keys of the ballast", missing)
	}
	return err
}

// reachesCurrentRevision returns an attempt that succeeds when the subject has the revision that the
// cluster had at the first attempt.
func (c *Change) reachesCurrentRevision() func(context.Context, *cluster.Node) error {
	var target int64
	return func(ctx context.Context, via *cluster.Node) error {
		tenant := c.cluster.Tenants[0]
		if target == 0 {
			current, err := tenant.Probe(via).Get(ctx, "probe")
			if err != nil {
				return err
			}
			target = current.Header.Revision
		}
		own, err := tenant.Probe(c.Subject).Get(ctx, "probe", clientv3.WithSerializable())
		if err == nil && own.Header.Revision < target {
			return fmt.Errorf("it has revision %d, and the cluster had %d", own.Header.Revision, target)
		}
		return err
	}
}

// killing kills and restarts the nodes that the plan names for a step, if it names any.
func (c *Change) killing(step string) action {
	return func(ctx context.Context) error {
		k, planned := c.killAt(step)
		if !planned {
			return nil
		}
		if step == promoting || step == removing {
			if err := sleep(ctx, k.inFlight); err != nil {
				return err
			}
		}
		victims := c.victims(ctx, k.side)
		c.disturbing.Store(true)
		defer c.disturbing.Store(false)
		if err := c.each(victims, c.cluster.Kill); err != nil {
			return err
		}
		restart := func(ctx context.Context) error {
			return errors.Join(sleep(ctx, k.down), c.each(victims, c.cluster.Start))
		}
		if (step == promoting || step == promoted) && k.side != peer && !c.powerCuts {
			return c.servesAloneAfter(ctx, restart)
		}
		return restart(ctx)
	}
}

func (c *Change) victims(ctx context.Context, side string) []*cluster.Node {
	var victims []*cluster.Node
	if side != peer {
		victims = append(victims, c.Subject)
	}
	if side != subject {
		victims = append(victims, c.peer(ctx))
	}
	return victims
}

// peer returns the leader among the staying nodes, or else the first of them.
func (c *Change) peer(ctx context.Context) *cluster.Node {
	// A node that doesn't answer must not delay the kill beyond its step.
	ctx, cancel := context.WithTimeout(ctx, retryPause)
	defer cancel()
	return c.Staying[max(0, slices.Index(c.Staying, c.cluster.Leader(ctx)))]
}

func (c *Change) each(nodes []*cluster.Node, do func(*cluster.Node) error) error {
	return c.cluster.Exclusively(func() error {
		var errs []error
		for _, node := range nodes {
			errs = append(errs, do(node))
		}
		return errors.Join(errs...)
	})
}

func sleep(ctx context.Context, pause time.Duration) error {
	select {
	case <-ctx.Done():
		return ctx.Err()
	case <-time.After(pause):
		return nil
	}
}
