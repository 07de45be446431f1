package fault

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"io.lattice/tools/robustness/cluster"
)

type step struct {
	at time.Duration
	do func(context.Context, *cluster.Cluster) error
}

func (p Planned) steps() []step {
	end := p.After + p.Lasts
	if damage, damages := p.Fault.(*Damage); damages {
		steps := []step{{p.After, p.Begin}, {end, p.End}}
		for at := p.After + repairPoll; at < end; at += repairPoll {
			steps = append(steps, step{at, damage.interrupt})
		}
		return steps
	}
	recurring, recurs := p.Fault.(*intermittent)
	if !recurs {
		return []step{{p.After, p.Begin}, {end, p.End}}
	}
	var steps []step
	for at := p.After; at < end; at += recurring.on + recurring.off {
		steps = append(steps, step{at, p.Begin}, step{min(at+recurring.on, end), p.End})
	}
	return steps
}

// Run lets the faults of a plan come and go, and returns when all have ended.
func Run(ctx context.Context, c *cluster.Cluster, plan []Planned) error {
	var steps []step
	for _, planned := range plan {
		steps = append(steps, planned.steps()...)
	}
	slices.SortStableFunc(steps, func(a, b step) int { return int(a.at - b.at) })
	start := time.Now()
	var errs []error
	for _, next := range steps {
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(next.at - time.Since(start)):
		}
		if err := c.Exclusively(func() error { return next.do(ctx, c) }); err != nil {
			errs = append(errs, fmt.Errorf("a fault can't be played: %w", err))
		}
	}
	return errors.Join(errs...)
}
