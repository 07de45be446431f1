package workload

import (
	"context"
	"fmt"
	"math/rand/v2"

	"io.lattice/tools/robustness/cluster"
)

// writesPerCompaction is how many of a Tail's writes there are for each compaction, on average.
const writesPerCompaction = 4

// Tail makes a tenant's last changes before a disaster, once the other clients have stopped.
type Tail struct {
	writer writer
	keeper keeper
}

// NewTail prepares to write through the cluster's first node.
func NewTail(recorder *Recorder, tenant *cluster.Tenant, seed uint64, random *rand.Rand) *Tail {
	nodes := tenant.Cluster.Nodes[:1]
	c := caller{recorder: recorder, client: tenant.Probe(nodes[0]), number: recorder.NewClient(), node: nodes[0].Name}
	return &Tail{
		writer: writer{c, &requests{random: random, name: fmt.Sprintf("%d.%d", seed, c.number)}},
		keeper: keeper{recorder: recorder, tenant: tenant, nodes: nodes, random: random},
	}
}

// Write compacts now and then, and waits until a put is acknowledged.
func (t *Tail) Write(ctx context.Context) error {
	if t.keeper.random.IntN(writesPerCompaction) == 0 {
		limited, cancel := context.WithTimeout(ctx, callLimit)
		defer cancel()
		// The round has proved that compactions work.
		_ = t.keeper.compact(limited, t.keeper.nodes[0])
	}
	return t.writer.await()
}
