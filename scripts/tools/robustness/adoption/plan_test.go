package adoption

import (
	"math/rand/v2"
	"strings"
	"testing"
)

func TestConsecutiveSeedsCombineEveryStepVictimAndKind(t *testing.T) {
	combinations := 2 * len(steps) * len(victims)
	seen := map[string]bool{}

	for i := range combinations {
		seen[strings.Join(Draw(uint64(77+i), rand.New(rand.NewPCG(1, 2))).Kinds(), " ")] = true
	}

	if len(seen) != combinations {
		t.Errorf("got %d combinations, want %d", len(seen), combinations)
	}
}
