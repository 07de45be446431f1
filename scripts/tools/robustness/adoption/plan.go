// Package adoption lets a tenant follow an etcd and switch from it, with a fault at one step of the switch.
package adoption

import (
	"fmt"
	"math/rand/v2"
	"time"
)

// step is a moment of a switch. The leader announces it in its log with these words.
type step struct{ name, words string }

var steps = []step{
	{"hold", "switches: holding"},
	{"fence", "switches: fencing"},
	{"complete", "switches: completing"},
	{"open", "switches: opening"},
	{"settle", "has switched"},
}

// The victims of a fault.
const (
	leader   = "lattice-leader"
	follower = "lattice-follower"
	lattice  = "lattice"
	followed = "followed-member"
	other    = "other-member"
	etcd     = "etcd"
)

var victims = []string{leader, follower, lattice, followed, other, etcd}

const (
	lastsMin = 500 * time.Millisecond
	lastsMax = 4 * time.Second
	// lateMax is about the time of one step.
	lateMax = 2 * linkDelay
)

// Plan is the fault of one round.
type Plan struct {
	step   step
	victim string
	// kill is false for a partition. Clients still reach the victims of a partition, and the victims reach each other.
	kill bool
	// late is the time from the step's announcement to the fault.
	late, lasts time.Duration
}

// Draw chooses a round's fault. Consecutive seeds go through all steps, victims and kinds.
func Draw(seed uint64, random *rand.Rand) Plan {
	count := int(seed % uint64(2*len(steps)*len(victims)))
	return Plan{
		step: steps[count%len(steps)], victim: victims[count%len(victims)], kill: count < len(steps)*len(victims),
		late: time.Duration(random.Int64N(int64(lateMax))), lasts: lastsMin + time.Duration(random.Int64N(int64(lastsMax-lastsMin))),
	}
}

// Kinds returns the names under which the summary counts the fault.
func (p Plan) Kinds() []string { return []string{"at " + p.step.name, p.kind() + " of " + p.victim} }

func (p Plan) kind() string {
	if p.kill {
		return "kill"
	}
	return "partition"
}

func (p Plan) String() string {
	return fmt.Sprintf("%s of %s at %s, for %.1f s", p.kind(), p.victim, p.step.name, p.lasts.Seconds())
}
