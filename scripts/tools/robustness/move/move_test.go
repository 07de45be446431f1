package move

import (
	"context"
	"errors"
	"math/rand/v2"
	"testing"
	"time"

	"io.lattice/tools/robustness/cluster"
)

// Besides the failure of a move, a scripted tenant has these reactions to a request.
const (
	succeeds     = ""
	refuses      = "refuses"
	losesAnswer  = "loses the answer"
	neverEnds    = "never ends"
	targetIsAway = "group g2 accepted no data for 60 s"
)

// scripted is a tenant whose moves end at once, as its script says.
type scripted struct {
	placement cluster.Placement
	script    []string
}

func (s *scripted) Locate(ctx context.Context, _ *cluster.Node) (cluster.Placement, error) {
	return s.placement, ctx.Err()
}

func (s *scripted) StartMove(_ context.Context, _ *cluster.Node, group string) error {
	reaction := s.script[0]
	s.script = s.script[1:]
	if reaction == refuses {
		return errors.New(reaction)
	}
	p := &s.placement
	p.MoveEpoch, p.Failure = p.MoveEpoch+1, ""
	switch reaction {
	case succeeds, losesAnswer:
		p.Group, p.Since = group, p.MoveEpoch
	case neverEnds:
		p.MoveTo = group
	default:
		p.Failure = reaction
	}
	if reaction == losesAnswer {
		return errors.New(reaction)
	}
	return nil
}

func (s *scripted) CancelMove(context.Context, *cluster.Node) error { return nil }

// afterFaults runs a mover whose faults have ended, on a tenant that an earlier round has moved.
func afterFaults(limit time.Duration, script ...string) (Count, error) {
	healed := make(chan struct{})
	close(healed)
	m := mover{
		tenant: &scripted{cluster.Placement{Group: "g2", Since: 2, MoveEpoch: 2}, script},
		nodes:  []*cluster.Node{{Name: "n1"}, {Name: "n2"}}, groups: []string{"g1", "g2"},
		healed: healed, requested: func() {}, random: rand.New(rand.NewPCG(1, 2)),
	}
	ctx, cancel := context.WithTimeout(context.Background(), limit)
	defer cancel()
	err := m.run(ctx)
	return m.count, err
}

func TestTheLastMoveIsRepeatedUntilItSucceeds(t *testing.T) {
	count, err := afterFaults(time.Minute, refuses, targetIsAway, cancelled, succeeds)

	if want := (Count{Completed: 1, Cancelled: 1, Failed: 1, Refused: 1}); err != nil || count != want {
		t.Errorf("%v, %v", count, err)
	}
}

func TestAMoveCountsAlthoughItsRequestHasFailed(t *testing.T) {
	if count, err := afterFaults(time.Minute, losesAnswer); err != nil || count != (Count{Completed: 1}) {
		t.Errorf("%v, %v", count, err)
	}
}

func TestNoFaultExcusesACopyThatDiffers(t *testing.T) {
	_, err := afterFaults(time.Minute, "the copy differs from the original at revision 7")

	if _, failed := errors.AsType[*FailedError](err); !failed {
		t.Error(err)
	}
}

func TestAMoveThatNeverEndsIsReported(t *testing.T) {
	_, err := afterFaults(3*pollPause, neverEnds)

	if _, stuck := errors.AsType[*StuckError](err); !stuck {
		t.Error(err)
	}
}
