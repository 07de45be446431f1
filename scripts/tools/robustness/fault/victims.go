package fault

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"

	"io.lattice/tools/robustness/cluster"
)

// victims says which nodes a fault hits. Who leads is known only when it begins.
type victims struct {
	// leader: the first one is whoever leads then.
	leader bool
	order  []int
	count  int
	chosen []*cluster.Node
}

// someVictims are one node, a majority, or all.
func someVictims(random *rand.Rand, size int) victims {
	return among(random, size, 1, 1, 1, size/2+1, size)
}

func among(random *rand.Rand, size int, counts ...int) victims {
	return victims{leader: random.IntN(3) > 0, order: random.Perm(size), count: counts[random.IntN(len(counts))]}
}

func oneVictim(random *rand.Rand, size int) victims {
	return among(random, size, 1)
}

func (v *victims) choose(ctx context.Context, c *cluster.Cluster) []*cluster.Node {
	if v.chosen != nil {
		return v.chosen
	}
	nodes := make([]*cluster.Node, 0, len(v.order))
	for _, place := range v.order {
		nodes = append(nodes, c.Nodes[place])
	}
	if v.leader {
		if place := slices.Index(nodes, c.Leader(ctx)); place > 0 {
			nodes[0], nodes[place] = nodes[place], nodes[0]
		}
	}
	v.chosen = nodes[:v.count]
	return v.chosen
}

func (v *victims) nodes() []*cluster.Node { return v.chosen }

func (v *victims) String() string {
	if v.chosen == nil {
		return fmt.Sprintf("%d nodes", v.count)
	}
	names := make([]string, len(v.chosen))
	for i, node := range v.chosen {
		names[i] = node.Name
	}
	return strings.Join(names, ", ")
}
