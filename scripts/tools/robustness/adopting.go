package main

import (
	"context"
	"errors"
	"fmt"
	"time"

	"io.lattice/tools/robustness/adoption"
	"io.lattice/tools/robustness/cluster"
)

// adopting is a cluster in which each round lets another tenant follow a new etcd, and switch from it.
// The round's history spans the switch.
type adopting struct{ *life }

// adoptingTenants returns a tenant for each round of a cluster.
func adoptingTenants() (specs []cluster.TenantSpec) {
	for i := range roundsPerCluster {
		specs = append(specs, cluster.TenantSpec{Name: fmt.Sprintf("copy%d", i), Group: cluster.FirstGroup})
	}
	return specs
}

func (a adopting) play(_ settings, seed uint64) *result {
	began := time.Now()
	ctx := context.Background()
	tenant := a.cluster.Tenants[1+seed%roundsPerCluster]
	r := round{life: a.life, result: &result{seed: seed, nodes: a.size()}, staying: a.cluster.Nodes}
	defer func() { r.took = time.Since(began) }()
	plan := adoption.Draw(seed, r.random(12))
	r.switching = &plan

	source, err := a.cluster.NewSource(tenant.Name)
	if err == nil {
		r.adoption, err = adoption.Start(ctx, tenant, source)
	}
	if err == nil {
		a.ledgers = []*ledger{newLedger(tenant)}
		r.run(ctx)
		a.ledgers[0].follow(nil)
	}
	r.failed(errors.Join(err, source.Release()))
	return r.result
}
