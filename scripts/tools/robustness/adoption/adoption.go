package adoption

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"time"

	"io.lattice/tools/robustness/cluster"
	"io.lattice/tools/robustness/message"
	"io.lattice/tools/robustness/wire"
)

const (
	// relayTime is how long the clients are relayed before the switch.
	relayTime = 1500 * time.Millisecond
	// linkDelay makes the steps of a switch last long enough for a fault to hit each of them.
	linkDelay = 10 * time.Millisecond
	logPoll   = 2 * time.Millisecond
)

// Breach is a broken promise.
type Breach struct {
	Promise string
	error
}

// Adoption is one tenant's way from a new etcd to Lattice.
type Adoption struct {
	// Source is the etcd.
	Source *cluster.Cluster
	// Aborted counts the attempts to switch that have failed.
	Aborted int

	tenant *cluster.Tenant
}

// Start starts an etcd, and returns once an unused tenant has a verified copy of it. The caller
// releases the source, even after an error.
func Start(ctx context.Context, tenant *cluster.Tenant, source *cluster.Cluster) (*Adoption, error) {
	a := &Adoption{Source: source, tenant: tenant}
	if err := source.Recover(ctx, source.Tenants); err != nil {
		return nil, err
	}
	_, err := a.repeat(ctx, status.verified, "StartAdoption", message.Texts(requestSource, cluster.SourceName))
	return a, err
}

// Complete repeats the switch until it has succeeded, and finishes the adoption.
func (a *Adoption) Complete(ctx context.Context) error {
	for {
		found, err := a.await(ctx, func(s status) bool { return !s.is(stateSwitching) })
		if err != nil {
			return err
		}
		if found.is(stateSwitched) {
			break
		}
		a.Aborted++
		if err := a.awaitUnfenced(ctx); err != nil {
			return &Breach{"an aborted switch leaves etcd serving", err}
		}
		if err := a.requestSwitch(ctx); err != nil {
			return err
		}
	}
	if _, err := a.repeat(ctx, func(s status) bool { return s.is(stateNone) }, "FinishAdoption"); err != nil {
		return &Breach{"etcd stays as it was at the switch", err}
	}
	return nil
}

// Disturb requests a switch until one reaches the plan's step, and then plays the fault.
func (a *Adoption) Disturb(ctx context.Context, plan Plan) error {
	time.Sleep(relayTime)
	found, err := a.await(ctx, status.verified)
	if err != nil {
		return err
	}
	endpoint, err := found.endpoint()
	if err != nil {
		return err
	}
	delay := a.Source.Wire.Begin(wire.Condition{Delay: linkDelay}, a.Source.Wire.BetweenNodes()...)
	defer delay.End()

	ctx, cancel := context.WithTimeout(ctx, cluster.Patience)
	requested := make(chan struct{})
	go func() {
		defer close(requested)
		a.keepRequesting(ctx)
	}()
	announcer, err := a.awaitAnnouncement(ctx, plan.step)
	cancel()
	<-requested
	if err != nil {
		return err
	}
	time.Sleep(plan.late)
	return a.strike(plan, a.victims(plan.victim, announcer, endpoint))
}

// keepRequesting replaces the attempts that end early, as after a change of the leader.
func (a *Adoption) keepRequesting(ctx context.Context) {
	for a.requestSwitch(ctx) == nil {
		time.Sleep(pollPause)
	}
}

// awaitAnnouncement returns the node whose log announces a step.
func (a *Adoption) awaitAnnouncement(ctx context.Context, awaited step) (*cluster.Node, error) {
	words := []byte(fmt.Sprintf("tenant %s %s", a.tenant.Name, awaited.words))
	for ; ctx.Err() == nil; time.Sleep(logPoll) {
		for _, node := range a.tenant.Cluster.Nodes {
			log, err := os.ReadFile(node.Log())
			if err != nil || bytes.Contains(log, words) {
				return node, err
			}
		}
	}
	return nil, fmt.Errorf("no switch has reached the step %s: %w", awaited.name, ctx.Err())
}

func (a *Adoption) victims(victim string, announcer *cluster.Node, endpoint string) []*cluster.Node {
	own, members := a.tenant.Cluster.Nodes, a.Source.Nodes
	at := max(0, slices.IndexFunc(members, func(node *cluster.Node) bool { return node.Endpoint() == endpoint }))
	return map[string][]*cluster.Node{
		leader:   {announcer},
		follower: {own[(slices.Index(own, announcer)+1)%len(own)]},
		lattice:  own,
		followed: {members[at]},
		other:    {members[(at+1)%len(members)]},
		etcd:     members,
	}[victim]
}

// strike plays a fault until its end.
func (a *Adoption) strike(plan Plan, hit []*cluster.Node) error {
	own := a.tenant.Cluster
	if !plan.kill {
		var links []wire.Link
		for _, node := range slices.Concat(own.Nodes, a.Source.Nodes) {
			for _, victim := range hit {
				if !slices.Contains(hit, node) {
					links = append(links, wire.Link{From: node.Place, To: victim.Place}, wire.Link{From: victim.Place, To: node.Place})
				}
			}
		}
		defer own.Wire.Begin(wire.Condition{Loss: 1}, links...).End()
		time.Sleep(plan.lasts)
		return nil
	}
	var errs []error
	for _, node := range hit {
		errs = append(errs, own.Kill(node))
	}
	time.Sleep(plan.lasts)
	return errors.Join(append(errs, own.Revive(), a.Source.Revive())...)
}

// awaitUnfenced waits until etcd has no alarm, or a request that was still in flight has switched the tenant.
func (a *Adoption) awaitUnfenced(ctx context.Context) error {
	_, err := a.await(ctx, func(s status) bool {
		limited, cancel := context.WithTimeout(ctx, callLimit)
		defer cancel()
		list, err := a.Source.Tenants[0].Probe(a.Source.Nodes[0]).AlarmList(limited)
		return s.is(stateSwitched) || err == nil && len(list.Alarms) == 0
	})
	return err
}
