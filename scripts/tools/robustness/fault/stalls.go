package fault

import (
	"context"
	"math/rand/v2"
	"slices"
	"time"

	"io.lattice/tools/robustness/cluster"
	"io.lattice/tools/robustness/wire"
)

const (
	stallPauseMax = 12 * time.Second
	stallMin      = 200 * time.Millisecond
	stallMax      = 3 * time.Second
)

// Stall holds back all packets between one of the nodes and its peers now and then, until ctx ends.
func Stall(ctx context.Context, random *rand.Rand, network *wire.Wire, nodes []*cluster.Node) {
	for sleep(ctx, span(random, stallPauseMax)) {
		place := nodes[random.IntN(len(nodes))].Place
		links := slices.DeleteFunc(network.BetweenNodes(), func(link wire.Link) bool { return link.From != place && link.To != place })
		stall := network.Begin(wire.Condition{Stalled: true}, links...)
		sleep(ctx, stallMin+span(random, stallMax-stallMin))
		stall.End()
	}
}

// sleep waits for a while, and returns false if ctx has ended first.
func sleep(ctx context.Context, pause time.Duration) bool {
	select {
	case <-ctx.Done():
		return false
	case <-time.After(pause):
		return true
	}
}
