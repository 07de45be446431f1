package resize

import (
	"context"
	"fmt"
	"time"

	"io.lattice/tools/robustness/cluster"
	"io.lattice/tools/robustness/wire"
)

// aloneMax is the time in which a node without peers has to start and serve its own store.
const aloneMax = 2 * time.Minute

// LostError reports a member that has lost data through its promotion.
type LostError struct{ Node, Evidence string }

func (e *LostError) Error() string {
	return fmt.Sprintf("%s had the whole ballast as a learner, but %s", e.Node, e.Evidence)
}

// promote makes the subject a voter, and waits until it serves as one.
func (c *Change) promote(ctx context.Context) error {
	promote := func(ctx context.Context, via *cluster.Node) error { return c.roster.Promote(ctx, via, c.Subject) }
	serve := func(ctx context.Context, _ *cluster.Node) error {
		_, err := c.cluster.Tenants[0].Probe(c.Subject).Get(ctx, "probe")
		return err
	}
	c.guarded.Store(true)
	return inOrder(ctx,
		together(c.repeating("be promoted", promote), c.killing(promoting)),
		c.killing(promoted),
		c.repeating("serve as a voter", serve))
}

// Guard watches the subject's disk from the start of its promotion until ctx ends. It fails with a
// LostError if the files become too small to hold the ballast, which can't be compressed. The margin
// is for a file that a power cut rewrites.
func (c *Change) Guard(ctx context.Context) error {
	for c.Kind == AddLearner && sleep(ctx, diskPoll) == nil {
		if !c.guarded.Load() {
			continue
		}
		used, err := c.Subject.Disk.Used()
		if err != nil {
			return err
		}
		if used < c.ballast.Bytes/2 {
			return &LostError{c.Subject.Name, fmt.Sprintf("its files then took %d bytes, and the ballast has %d", used, c.ballast.Bytes)}
		}
	}
	return nil
}

// servesAloneAfter restarts the subject without a link to its peers, and checks that it still serves
// the ballast. That is what an operator depends on if the other members are lost at this moment.
func (c *Change) servesAloneAfter(ctx context.Context, restart action) error {
	var links []wire.Link
	for _, other := range c.Staying {
		links = append(links, wire.Link{From: other.Place, To: c.Subject.Place}, wire.Link{From: c.Subject.Place, To: other.Place})
	}
	defer c.cluster.Wire.Begin(wire.Condition{Loss: 1}, links...).End()
	if err := restart(ctx); err != nil {
		return err
	}
	limit := min(aloneMax, cluster.Patience/2)
	alone, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	err := c.repeating("serve it", c.servesBallast)(alone)
	if err != nil && ctx.Err() == nil {
		return &LostError{c.Subject.Name, fmt.Sprintf("%v after a restart without its peers, %v", limit, err)}
	}
	return err
}
