package fault

import (
	"context"
	"fmt"
	"math/rand/v2"
	"time"

	"io.lattice/tools/robustness/cluster"
	"io.lattice/tools/robustness/wire"
)

// intermittent is a fault that comes and goes on the same victims while it lasts.
type intermittent struct {
	Fault
	name    string
	on, off time.Duration
}

func (i *intermittent) Name() string { return i.name }

func (i *intermittent) String() string {
	return fmt.Sprintf("%s for %d ms in every %d", i.Fault, i.on.Milliseconds(), (i.on + i.off).Milliseconds())
}

// newStarvation lets a node run for only a small part of the time.
func newStarvation(random *rand.Rand, size int) Fault {
	return &intermittent{&pause{oneVictim(random, size)}, "starvation", 80*time.Millisecond + span(random, 200*time.Millisecond), 50 * time.Millisecond}
}

// newRelapses makes one node sick again and again.
func newRelapses(random *rand.Rand, size int) Fault {
	delay := span(random, syncDelayMax)
	sicknesses := []Fault{
		&badDisk{oneVictim(random, size), "slow-disk", false, func(n *cluster.Node) error { return n.Disk.Slow(delay.Microseconds()) }},
		&badDisk{oneVictim(random, size), "hung-disk", false, func(n *cluster.Node) error { return n.Disk.Hang() }},
		newCutLink(random, size),
	}
	return &intermittent{sicknesses[random.IntN(len(sicknesses))], "relapses", lastsMin + span(random, 2*time.Second), lastsMin + span(random, time.Second)}
}

// cutLink separates two nodes from each other, and from nobody else.
type cutLink struct {
	victims
	begun *wire.Fault
}

func newCutLink(random *rand.Rand, size int) Fault { return &cutLink{victims: among(random, size, 2)} }

func (l *cutLink) Name() string   { return "cut-link" }
func (l *cutLink) String() string { return "cut-link between " + l.victims.String() }

func (l *cutLink) Begin(ctx context.Context, c *cluster.Cluster) error {
	ends := l.choose(ctx, c)
	a, b := ends[0].Place, ends[1].Place
	l.begun = c.Wire.Begin(wire.Condition{Loss: 1}, wire.Link{From: a, To: b}, wire.Link{From: b, To: a})
	return nil
}

func (l *cutLink) End(context.Context, *cluster.Cluster) error {
	l.begun.End()
	return nil
}
