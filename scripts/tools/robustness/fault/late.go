package fault

import (
	"bytes"
	"context"
	"math/rand/v2"
	"slices"
	"time"

	"io.lattice/tools/robustness/cluster"
	"io.lattice/tools/robustness/wire"
)

// The kinds of late bytes.
const (
	requests         = "requests"
	responses        = "responses"
	snapshotRequests = "snapshot requests"
	configurations   = "configurations"
)

const (
	// breaksMax is the number of connections that one fault may break.
	breaksMax = 8
	// One of so many segments breaks its connection.
	segmentsPerBreak = 30
	// trapPause lets the next attempts on a link through.
	trapPause = 15 * time.Second
)

// lateBytes breaks some connections of its victims. Its end delivers a quarter of all waiting requests, also
// those of the round before. It delivers all responses, because their connections hang until then.
type lateBytes struct {
	victims
	trap wire.Trap
}

// PlanLateBytes returns a fault that delays requests, and sometimes one that delays responses.
func PlanLateBytes(random *rand.Rand, size int) []Planned {
	var plan []Planned
	for _, kind := range []string{requests, responses}[:1+random.IntN(2)] {
		plan = append(plan, schedule(random, &lateBytes{someVictims(random, size), wire.Trap{Kind: kind}}))
	}
	return plan
}

func (l *lateBytes) Name() string   { return "late-" + l.trap.Kind }
func (l *lateBytes) String() string { return l.Name() + " of " + l.victims.String() }

func (l *lateBytes) Begin(ctx context.Context, c *cluster.Cluster) error {
	nodes, left := l.choose(ctx, c), breaksMax
	l.trap.Catches = func(s wire.Segment) bool {
		hit := slices.ContainsFunc(nodes, func(n *cluster.Node) bool { return n.Place == s.From || n.Place == s.To })
		if !hit || left == 0 || s.FromDialler() != (l.trap.Kind == requests) || rand.IntN(segmentsPerBreak) > 0 {
			return false
		}
		left--
		return true
	}
	c.Wire.Breaker.Set(&l.trap)
	return nil
}

func (l *lateBytes) End(_ context.Context, c *cluster.Cluster) error {
	c.Wire.Breaker.Remove(&l.trap)
	c.Wire.Breaker.Deliver(func(r *wire.Remnant) bool { return r.Kind == responses || rand.IntN(4) == 0 })
	return nil
}

// DelayRareRequests breaks connections at the requests that chance would hardly ever hit. It recognizes them by their
// text, and so catches nothing under TLS. The returned function ends that. It also delivers all late bytes of the round
// before, and three quarters of this round's.
func DelayRareRequests(c *cluster.Cluster) (deliver func()) {
	began := time.Now()
	first := newTrap(snapshotRequests, func(s wire.Segment) bool { return bytes.Contains(s.Payload, []byte("/installSnapshot")) })
	// A node's own address is in configuration entries, in the last request of a snapshot, and in requests to join.
	members := newTrap(configurations, func(s wire.Segment) bool {
		return bytes.Contains(s.Payload, []byte(c.Wire.Address(s.From)+":")) && rand.IntN(2) == 0
	})
	c.Wire.Breaker.Set(first)
	c.Wire.Breaker.Set(members)
	return func() {
		c.Wire.Breaker.Remove(first)
		c.Wire.Breaker.Remove(members)
		c.Wire.Breaker.Deliver(func(r *wire.Remnant) bool { return r.Broken.Before(began) || rand.IntN(4) > 0 })
	}
}

func newTrap(kind string, matches func(wire.Segment) bool) *wire.Trap {
	caught := map[wire.Link]time.Time{}
	return &wire.Trap{Kind: kind, Catches: func(s wire.Segment) bool {
		if !s.FromDialler() || time.Since(caught[s.Link]) < trapPause || !matches(s) {
			return false
		}
		caught[s.Link] = time.Now()
		return true
	}}
}
