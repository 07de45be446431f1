package resize

import (
	"math/rand/v2"
	"testing"
)

func TestClustersStayBetweenOneAndThreeMembersAndEveryStepGetsKills(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	killed := map[string]bool{}

	size := 1
	for range 2000 {
		plan := Draw(random, size, Choices{})
		if plan.Kind == Remove {
			size--
		} else {
			size++
		}
		if size < 1 || size > membersMax {
			t.Fatalf("%v leaves %d members", plan, size)
		}
		for _, kill := range plan.Kills() {
			killed[kill] = true
		}
	}

	for _, step := range Steps {
		for _, side := range Sides {
			if possible := step != added || side == peer; killed[step+"/"+side] != possible {
				t.Errorf("a kill of %s at %s: planned is %v", side, step, !possible)
			}
		}
	}
}

func TestChoicesDecideTheChangeAndItsKills(t *testing.T) {
	choices := Choices{Join: AddLearner, KillAt: []string{promoted, fetching, removed}, Side: both}

	plan := Draw(rand.New(rand.NewPCG(1, 2)), 1, choices)

	if want := "add-learner with a kill at fetching/both and promoted/both"; plan.String() != want {
		t.Errorf("got %q, want %q", plan, want)
	}
}
