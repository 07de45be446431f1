package main

import (
	"context"
	"fmt"
	"math/rand/v2"
	"regexp"
	"slices"
	"time"

	"io.lattice/tools/robustness/fault"
)

const diagnosisMax = 90 * time.Second

// pastFinding matches the warnings that outlast their cause, because their alerts do.
var pastFinding = regexp.MustCompile(`^In the last (\d+m|\S+ the leader)`)

// diagnosed is a cluster whose rounds have one fault each, of the kinds in turn. `lattice status` has
// to name the fault while it lasts, and to find nothing afterwards.
type diagnosed struct{ *life }

func (d diagnosed) play(_ settings, seed uint64) *result {
	began := time.Now()
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	kinds := d.conditions.faults
	f := fault.Noticeable(rand.New(rand.NewPCG(seed, 0)), d.size(), kinds[seed%uint64(len(kinds))])
	go d.write(ctx)
	err := fault.While(ctx, d.cluster, f, func() error {
		sign := fault.Sign(f)
		return d.await(ctx, "during", func(findings []string) bool { return slices.ContainsFunc(findings, sign.MatchString) })
	})
	r := &result{seed: seed, nodes: d.size(), plan: []fault.Planned{{Fault: f, Lasts: time.Since(began)}}}
	if err == nil {
		healed := time.Now()
		r.failed(d.awaitRepair(ctx, fault.DamageOf(r.plan)))
		r.failed(d.cluster.Recover(ctx, d.cluster.Tenants))
		r.recovery = time.Since(healed)
		err = d.await(ctx, "after", func(findings []string) bool {
			return !slices.ContainsFunc(findings, func(text string) bool { return !pastFinding.MatchString(text) })
		})
	}
	if err != nil {
		r.broke("status tells the truth", err)
	}
	r.took = time.Since(began)
	return r
}

// awaitRepair also ends the warning about the repair, which would last for a day.
func (d diagnosed) awaitRepair(ctx context.Context, damage *fault.Damage) error {
	if _, err := damage.AwaitRepair(ctx, d.cluster); err != nil {
		return err
	}
	return damage.Forget(ctx, d.cluster, d.cluster.Tenants)
}

// write keeps the disks and the backup in use.
func (d diagnosed) write(ctx context.Context) {
	for i := 0; ctx.Err() == nil; i++ {
		limited, cancel := context.WithTimeout(ctx, time.Second)
		// Faults make puts fail, and other rounds check what clients see.
		_, _ = d.cluster.Tenants[0].Probe(d.cluster.Nodes[i%d.size()]).Put(limited, "diagnosed", "")
		cancel()
		time.Sleep(4 * writePoll)
	}
}

func (d diagnosed) await(ctx context.Context, when string, expected func([]string) bool) error {
	for began := time.Now(); ; time.Sleep(2 * time.Second) {
		findings, err := d.cluster.Findings(ctx)
		switch {
		case err != nil:
			return err
		case expected(findings):
			fmt.Printf("  %s the fault: %q\n", when, findings)
			return nil
		case time.Since(began) > diagnosisMax:
			return fmt.Errorf("%s the fault, it finds %q", when, findings)
		}
	}
}
