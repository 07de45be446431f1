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

// Run lets the faults of a plan come and go, and returns when all have ended.
func Run(ctx context.Context, c *cluster.Cluster, plan []Planned) error {
	var steps []step
	for _, planned := range plan {
		steps = append(steps, step{planned.After, planned.Begin}, step{planned.After + planned.Lasts, planned.End})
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
