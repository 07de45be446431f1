package fault

import (
	"math/rand/v2"

	"io.lattice/tools/robustness/wire"
)

// PlanDialFault returns a fault of the connections that others open to some nodes, or that these nodes
// open. The connections of the opposite origin work in both directions.
func PlanDialFault(random *rand.Rand, size int) Planned {
	inbound := random.IntN(3) > 0
	n := &network{
		victims: among(random, size, 1, 1, 1, size/2+1), name: "dropped-dials", condition: wire.Condition{Dials: wire.Dropped},
		from: !inbound, to: inbound,
	}
	if random.IntN(2) == 0 {
		n.name, n.condition.Dials = "refused-dials", wire.Refused
	}
	return schedule(random, n)
}
