package fault

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"io.lattice/tools/robustness/cluster"
)

const (
	syncDelayMax = 500 * time.Millisecond
	// pagesMax is the most that is left of a full disk.
	pagesMax = 100
)

// badDisk changes the disks of some nodes.
type badDisk struct {
	victims
	name string
	// fatal: the nodes may end by it.
	fatal bool
	spoil func(*cluster.Node) error
}

func newSlowDisk(random *rand.Rand, size int) Fault {
	delay := span(random, syncDelayMax)
	return &badDisk{someVictims(random, size), "slow-disk", false, func(n *cluster.Node) error { return n.Disk.Slow(delay.Microseconds()) }}
}

func newFailingDisk(random *rand.Rand, size int) Fault {
	return &badDisk{someVictims(random, size), "failing-disk", true, func(n *cluster.Node) error { return n.Disk.Fail() }}
}

func newHungDisk(random *rand.Rand, size int) Fault {
	return &badDisk{someVictims(random, size), "hung-disk", true, func(n *cluster.Node) error { return n.Disk.Hang() }}
}

func newFullDisk(random *rand.Rand, size int) Fault {
	pages := random.Int64N(pagesMax)
	return &badDisk{someVictims(random, size), "full-disk", true, func(n *cluster.Node) error { return n.Disk.Fill(pages) }}
}

func (b *badDisk) Name() string   { return b.name }
func (b *badDisk) String() string { return b.name + " of " + b.victims.String() }

func (b *badDisk) Begin(ctx context.Context, c *cluster.Cluster) error {
	var errs []error
	for _, node := range b.choose(ctx, c) {
		if b.fatal {
			c.Excuse(node)
		}
		errs = append(errs, b.spoil(node))
	}
	return errors.Join(errs...)
}

func (b *badDisk) End(_ context.Context, c *cluster.Cluster) error {
	var errs []error
	for _, node := range b.chosen {
		errs = append(errs, node.Disk.Heal(), c.Start(node))
	}
	return errors.Join(errs...)
}

// powerCut kills nodes, and takes back any part of what they haven't synced.
type powerCut struct {
	kill
	random *rand.Rand
}

func newPowerCut(random *rand.Rand, size int) Fault {
	// What a majority has is safe from the power cut of one.
	return &powerCut{kill{among(random, size, 1, 1, size/2+1, size/2+1, size)}, rand.New(rand.NewPCG(random.Uint64(), 0))}
}

func (p *powerCut) Name() string   { return "power-cut" }
func (p *powerCut) String() string { return "power-cut of " + p.victims.String() }

func (p *powerCut) Begin(ctx context.Context, c *cluster.Cluster) error {
	err := p.kill.Begin(ctx, c)
	for _, node := range p.chosen {
		err = errors.Join(err, node.Disk.Cut(p.random))
	}
	return err
}

// CutsPower reports whether a plan has a power cut.
func CutsPower(plan []Planned) bool {
	return slices.ContainsFunc(plan, func(p Planned) bool {
		_, cuts := p.Fault.(*powerCut)
		return cuts
	})
}

// clock moves the time of day, and back.
type clock struct {
	victims
	ahead time.Duration
}

func newClock(random *rand.Rand, size int) Fault {
	jumps := []time.Duration{2 * time.Second, 10 * time.Second, time.Minute, time.Hour, 24 * time.Hour, 400 * 24 * time.Hour}
	ahead := jumps[random.IntN(len(jumps))]
	if random.IntN(2) == 0 {
		ahead = -ahead
	}
	return &clock{someVictims(random, size), ahead}
}

func (j *clock) Name() string   { return "clock" }
func (j *clock) String() string { return fmt.Sprintf("clock by %v of %s", j.ahead, j.victims.String()) }

func (j *clock) Begin(ctx context.Context, c *cluster.Cluster) error {
	return jump(j.choose(ctx, c), j.ahead)
}

func (j *clock) End(context.Context, *cluster.Cluster) error { return jump(j.chosen, 0) }

func jump(nodes []*cluster.Node, ahead time.Duration) error {
	var errs []error
	for _, node := range nodes {
		errs = append(errs, node.Clock.Jump(ahead))
	}
	return errors.Join(errs...)
}
