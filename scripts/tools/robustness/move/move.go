// Package move moves tenants between Raft groups, as an administrator who takes no notice of faults.
package move

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"io.lattice/tools/robustness/cluster"
)

const (
	// One of so many moves is cancelled, at most cancelDelayMax after its start.
	movesPerCancel = 3
	cancelDelayMax = 200 * time.Millisecond
	pollPause      = 100 * time.Millisecond
	// During the faults, a call is soon given up for one to another node.
	faultyCallLimit = 2 * time.Second
	healedCallLimit = 15 * time.Second
)

// pauseLimits are the longest pauses between a tenant's moves, of which each round takes one. With
// short pauses most faults hit a move, and with long ones leases end between two moves.
var pauseLimits = []time.Duration{200 * time.Millisecond, 500 * time.Millisecond, 2 * time.Second}

// tenant is the part of cluster.Tenant that moves need.
type tenant interface {
	Locate(ctx context.Context, via *cluster.Node) (cluster.Placement, error)
	StartMove(ctx context.Context, via *cluster.Node, group string) error
	CancelMove(ctx context.Context, via *cluster.Node) error
}

// Cues coordinate the moves with the faults.
type Cues struct {
	// Begun is closed by Run when the first tenant's first move was requested. A cluster with faults
	// refuses many requests, so the faults wait for that.
	Begun chan struct{}
	// Healed is closed by the caller when the faults have ended.
	Healed chan struct{}
}

// NewCues returns the cues for one round.
func NewCues() Cues { return Cues{make(chan struct{}), make(chan struct{})} }

// Run moves the tenants from group to group, all at the same time, until the faults have ended. It then
// moves each of them once more, and that move has to succeed before ctx ends. No move is left running.
func Run(ctx context.Context, random *rand.Rand, tenants []*cluster.Tenant, cues Cues) (Count, error) {
	movers := make([]mover, len(tenants))
	errs := make([]error, len(tenants))
	var running sync.WaitGroup
	for i, t := range tenants {
		movers[i] = mover{
			tenant: t, nodes: t.Cluster.Nodes, groups: t.Cluster.Groups(), healed: cues.Healed,
			requested: func() {}, random: rand.New(rand.NewPCG(random.Uint64(), 0)),
		}
		if i == 0 {
			movers[i].requested = sync.OnceFunc(func() { close(cues.Begun) })
		}
		running.Go(func() {
			if err := movers[i].run(ctx); err != nil {
				errs[i] = fmt.Errorf("tenant %s: %w", t.Name, err)
			}
		})
	}
	running.Wait()
	var count Count
	for _, m := range movers {
		count.Add(m.count)
	}
	return count, errors.Join(errs...)
}

// mover moves one tenant. A call that fails may have had its effect, so the mover counts only what
// the tenant's document shows.
type mover struct {
	tenant tenant
	nodes  []*cluster.Node
	groups []string
	healed <-chan struct{}
	// requested is called after each request for a move.
	requested func()
	random    *rand.Rand

	// via is the node that gets the calls, until one fails.
	via *cluster.Node
	// obstacle is the last reason why a call or a move has failed.
	obstacle error
	count    Count
}

func (m *mover) run(ctx context.Context) error {
	pauseMax := pauseLimits[m.random.IntN(len(pauseLimits))]
	before, err := m.settle(ctx)
	for pause := time.Duration(0); err == nil; pause = m.upTo(pauseMax) {
		select {
		case <-m.healed:
		case <-time.After(pause):
		}
		last := m.isHealed()
		m.request(ctx, before.Group, !last && m.random.IntN(movesPerCancel) == 0)
		var after cluster.Placement
		if after, err = m.settle(ctx); err != nil {
			break
		}
		if after.MoveEpoch <= before.MoveEpoch {
			m.count.Refused++
			time.Sleep(pollPause)
			continue
		}
		before = after
		if err = m.count.record(after, !last); after.Failure != "" {
			m.obstacle = errors.New(after.Failure)
		} else if last {
			break
		}
	}
	return err
}

func (m *mover) request(ctx context.Context, from string, cancelled bool) {
	targets := slices.DeleteFunc(slices.Clone(m.groups), func(group string) bool { return group == from })
	target := targets[m.random.IntN(len(targets))]
	accepted := m.call(ctx, func(ctx context.Context) error { return m.tenant.StartMove(ctx, m.via, target) })
	m.requested()
	if accepted && cancelled {
		time.Sleep(m.upTo(cancelDelayMax))
		m.call(ctx, func(ctx context.Context) error { return m.tenant.CancelMove(ctx, m.via) })
	}
}

// settle waits until a node says that the tenant isn't moving.
func (m *mover) settle(ctx context.Context) (cluster.Placement, error) {
	var seen cluster.Placement
	locate := func(ctx context.Context) error {
		placement, err := m.tenant.Locate(ctx, m.via)
		if err == nil {
			seen = placement
		}
		return err
	}
	for !m.call(ctx, locate) || seen.MoveTo != "" {
		select {
		case <-ctx.Done():
			return seen, &StuckError{seen, m.obstacle}
		case <-time.After(pollPause):
		}
	}
	return seen, nil
}

// call makes one call through the node via, and reports whether it has succeeded.
func (m *mover) call(ctx context.Context, do func(context.Context) error) bool {
	limit := faultyCallLimit
	if m.isHealed() {
		limit = healedCallLimit
	}
	limited, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	if m.via == nil {
		m.via = m.nodes[m.random.IntN(len(m.nodes))]
	}
	err := do(limited)
	if err != nil && ctx.Err() == nil {
		m.obstacle = fmt.Errorf("%s: %w", m.via.Name, err)
		m.via = m.nodes[(slices.Index(m.nodes, m.via)+1)%len(m.nodes)]
	}
	return err == nil
}

func (m *mover) isHealed() bool {
	select {
	case <-m.healed:
		return true
	default:
		return false
	}
}

func (m *mover) upTo(longest time.Duration) time.Duration {
	return time.Duration(m.random.Int64N(int64(longest)))
}
