package workload

import (
	"context"
	"fmt"
	"math/rand/v2"
	"time"

	"io.lattice/tools/robustness/history"
)

const (
	fillPause = 250 * time.Millisecond
	fillBytes = 200_000
	fillKeys  = 4
)

// filler puts large values to keys of its own, so that logs and stores grow to what makes servers cut them and send snapshots.
type filler struct {
	caller
	random *rand.Rand
	seed   uint64
	pause  time.Duration
}

func (f *filler) work(ctx context.Context) {
	for sent := 1; ctx.Err() == nil; sent++ {
		value := history.LongValue(fmt.Sprintf("%d.%d.%d", f.seed, f.number, sent), fillBytes/2+f.random.IntN(fillBytes))
		f.call(context.WithoutCancel(ctx), single(history.Step{Do: history.Put, Key: fmt.Sprintf("large%d", f.random.IntN(fillKeys)), Value: value}))
		rest(ctx, f.pause)
	}
}
