// Package resize adds or removes one member while clients work and other faults go on, and kills
// nodes at chosen steps of that change.
package resize

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"
)

// Kind is a kind of membership change.
type Kind string

// The kinds of changes.
const (
	AddVoter Kind = "add-voter"
	// AddLearner adds a learner, and promotes it when it has the data.
	AddLearner Kind = "add-learner"
	Remove     Kind = "remove"
)

// The steps of a change at which nodes may be killed.
const (
	// The cluster has accepted the new member, whose process is about to start.
	added = "added"
	// The new node has written its first file.
	started = "started"
	// A part of the data has arrived on the new node.
	fetching = "fetching"
	// The new node serves all of the data.
	caughtUp = "caught-up"
	// The request to promote or to remove is in flight.
	promoting = "promoting"
	removing  = "removing"
	// That request has succeeded.
	promoted = "promoted"
	removed  = "removed"
)

// Steps are the names of all steps.
var Steps = []string{added, started, fetching, caughtUp, promoting, promoted, removing, removed}

var stepsOf = map[Kind][]string{
	AddVoter:   {added, started, fetching, caughtUp},
	AddLearner: {added, started, fetching, caughtUp, promoting, promoted},
	Remove:     {removing, removed},
}

// The sides that a kill may hit.
const (
	// subject is the node that joins or leaves.
	subject = "subject"
	// peer is the leader, or another member if the subject leads or no node does.
	peer = "peer"
	both = "both"
)

// Sides are the names of all sides.
var Sides = []string{subject, peer, both}

const (
	// membersMax is the size beyond which a cluster doesn't grow.
	membersMax = 3
	beginMax   = 2 * time.Second
	downMax    = 2 * time.Second
	// shareMax leaves enough of the data for a kill at "fetching" to interrupt the transfer.
	shareMax = 0.7
	// inFlightMax is the longest time between the start of a request and the kill that interrupts it.
	inFlightMax = 300 * time.Millisecond
)

// Choices narrow down what Draw may choose. An empty field leaves the choice to the seed.
type Choices struct {
	// Join is AddVoter or AddLearner.
	Join Kind
	// KillAt names the steps that all get a kill.
	KillAt []string
	Side   string
}

// Plan is one change with its kills.
type Plan struct {
	Kind  Kind
	kills []kill
	after time.Duration
	// pick selects the member that leaves.
	pick int
	// share is the part of the data, 0 to 1, after which the step "fetching" is reached.
	share float64
}

type kill struct {
	step, side string
	// inFlight is the time that a request runs before the kill, and down the time until the restart.
	inFlight, down time.Duration
}

// Draw chooses the change of a round for a cluster of that size.
func Draw(random *rand.Rand, size int, choices Choices) Plan {
	p := Plan{Kind: []Kind{AddVoter, AddLearner}[random.IntN(2)], after: span(random, beginMax), pick: random.IntN(size), share: shareMax * random.Float64()}
	if choices.Join != "" {
		p.Kind = choices.Join
	}
	if size >= membersMax || size > 1 && random.IntN(3) > 0 {
		p.Kind = Remove
	}
	steps := stepsOf[p.Kind]
	chosen := choices.KillAt
	if chosen == nil {
		for range []int{0, 1, 1, 1, 2, 2}[random.IntN(6)] {
			chosen = append(chosen, steps[random.IntN(len(steps))])
		}
	}
	for _, step := range steps {
		k := kill{step, []string{subject, subject, peer, peer, both}[random.IntN(5)], span(random, inFlightMax), span(random, downMax)}
		if choices.Side != "" {
			k.side = choices.Side
		}
		if step == added {
			// The subject has no process yet.
			k.side = peer
		}
		if slices.Contains(chosen, step) {
			p.kills = append(p.kills, k)
		}
	}
	return p
}

func span(random *rand.Rand, longest time.Duration) time.Duration {
	return time.Duration(random.Int64N(int64(longest)))
}

func (p Plan) killAt(step string) (kill, bool) {
	i := slices.IndexFunc(p.kills, func(k kill) bool { return k.step == step })
	if i < 0 {
		return kill{}, false
	}
	return p.kills[i], true
}

// Kills describes each kill by its step and its side.
func (p Plan) Kills() []string {
	var kills []string
	for _, k := range p.kills {
		kills = append(kills, k.step+"/"+k.side)
	}
	return kills
}

func (p Plan) String() string {
	if len(p.kills) == 0 {
		return string(p.Kind)
	}
	return fmt.Sprintf("%s with a kill at %s", p.Kind, strings.Join(p.Kills(), " and "))
}
