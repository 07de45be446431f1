// Package fault has what befalls a cluster, chosen at random from a seed.
package fault

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"io.lattice/tools/robustness/cluster"
)

// Fault befalls some nodes for a while. Faults overlap: each must bear it that another one has changed the same node.
type Fault interface {
	fmt.Stringer
	// Name is the kind of the fault.
	Name() string
	Begin(ctx context.Context, c *cluster.Cluster) error
	End(ctx context.Context, c *cluster.Cluster) error
}

// Planned is a fault with its time in a round.
type Planned struct {
	Fault
	After time.Duration
	Lasts time.Duration
}

func (p Planned) String() string {
	return fmt.Sprintf("%s from %.1f to %.1f s", p.Fault, p.After.Seconds(), (p.After + p.Lasts).Seconds())
}

const (
	beginMax = 3 * time.Second
	lastsMin = 500 * time.Millisecond
	lastsMax = 5 * time.Second
	// As many faults has a round.
	atOnceMin = 2
	atOnceMax = 5
)

// faultKind is one of them.
type faultKind struct {
	name string
	// weight says how often it is chosen: faults that end no process cost little, and some defects show only by a few of them.
	weight int
	make   func(random *rand.Rand, size int) Fault
	// can tells whether it can befall a cluster.
	can func(cluster.Setup) bool
	// alone: it changes what the members count on, data that were synced or each other's version, so a round has only one such fault.
	alone bool
}

func always(cluster.Setup) bool { return true }

// preloads is what slow and failing disks, power cuts and clocks need.
func preloads(setup cluster.Setup) bool { return len(setup.Server.Preloads()) > 0 }

// dispensable reports whether the members are fixed, and a majority is left without one of them.
func dispensable(setup cluster.Setup) bool { return setup.Spares == 0 && setup.Size >= 3 }

// canLoseDisk also considers the second group, which has only two of three nodes if there are relays.
func canLoseDisk(setup cluster.Setup) bool {
	return dispensable(setup) && setup.Server.Rejoins() && (!setup.Relays || setup.Size >= 5)
}

// canExchange needs a single group, because the member API changes no other.
func canExchange(setup cluster.Setup) bool {
	return dispensable(setup) && setup.ControlPlane == "" && !setup.Moves
}

func canUpgrade(setup cluster.Setup) bool { return setup.Spares == 0 && setup.Server.Upgrades() }

func canRelapse(setup cluster.Setup) bool { return dispensable(setup) && preloads(setup) }

// canDamage leaves each group a majority of intact voters. Only Lattice has preloads, and only Lattice repairs its stores.
func canDamage(setup cluster.Setup) bool { return canLoseDisk(setup) && preloads(setup) }

func hasBackup(setup cluster.Setup) bool { return setup.Backup }

var kinds = []faultKind{
	{"kill", 2, newKill, always, false},
	{"pause", 4, newPause, always, false},
	{"partition", 4, newPartition, always, false},
	{"lone-leader", 10, newLoneLeader, always, false},
	{"one-way", 2, newOneWay, always, false},
	{"loss", 2, newLoss, always, false},
	{"delay", 2, newDelay, always, false},
	{"full-disk", 1, newFullDisk, always, false},
	{"slow-disk", 2, newSlowDisk, preloads, false},
	{"failing-disk", 1, newFailingDisk, preloads, false},
	{"hung-disk", 2, newHungDisk, preloads, false},
	{"starvation", 1, newStarvation, always, false},
	{"cut-link", 2, newCutLink, dispensable, false},
	{"relapses", 2, newRelapses, canRelapse, false},
	{"power-cut", 4, newPowerCut, preloads, false},
	{"clock", 2, newClock, preloads, false},
	{"lost-disk", 1, newLostDisk, canLoseDisk, true},
	{"exchange", 1, newExchange, canExchange, true},
	{"upgrade", 2, newUpgrade, canUpgrade, true},
	{"backup-outage", 4, newBackupOutage, hasBackup, false},
	{"flipped-bit", 2, newFlippedBit, canDamage, true},
	{"bad-sector", 2, newBadSector, canDamage, true},
}

// Names of the kinds that can befall a cluster.
func Names(setup cluster.Setup) []string {
	var names []string
	for _, kind := range kinds {
		if kind.can(setup) {
			names = append(names, kind.name)
		}
	}
	return names
}

func span(random *rand.Rand, longest time.Duration) time.Duration {
	return time.Duration(random.Int64N(int64(longest)))
}

// Plan chooses what happens in a round from some kinds. Without kinds, nothing happens.
func Plan(random *rand.Rand, size int, names []string) []Planned {
	if len(names) == 0 {
		return nil
	}
	var plan []Planned
	changed := false
	for range atOnceMin + random.IntN(atOnceMax-atOnceMin+1) {
		chosen := choose(random, names)
		planned := schedule(random, chosen.make(random, size))
		if !chosen.alone || !changed {
			plan = append(plan, planned)
		}
		changed = changed || chosen.alone
	}
	return plan
}

func schedule(random *rand.Rand, f Fault) Planned {
	planned := Planned{Fault: f, After: span(random, beginMax), Lasts: lastsMin + span(random, lastsMax-lastsMin)}
	if _, recurs := f.(*intermittent); recurs {
		planned.Lasts = lastsMax
	}
	return planned
}

// Hasten shifts a plan so that its first fault begins within some time.
func Hasten(random *rand.Rand, plan []Planned, within time.Duration) {
	first := beginMax
	for _, planned := range plan {
		first = min(first, planned.After)
	}
	shift := max(0, first-span(random, within))
	for i := range plan {
		plan[i].After -= shift
	}
}

func choose(random *rand.Rand, names []string) faultKind {
	var drum []faultKind
	for _, kind := range kinds {
		if slices.Contains(names, kind.name) {
			drum = append(drum, slices.Repeat([]faultKind{kind}, kind.weight)...)
		}
	}
	return drum[random.IntN(len(drum))]
}
