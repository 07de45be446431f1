package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"io.lattice/tools/robustness/check"
	"io.lattice/tools/robustness/cluster"
	"io.lattice/tools/robustness/fault"
	"io.lattice/tools/robustness/move"
	"io.lattice/tools/robustness/resize"
	"io.lattice/tools/robustness/rogue"
	"io.lattice/tools/robustness/workload"
)

const (
	// calm is how long clients go on after the last fault, in which what was left open settles.
	calm       = time.Second
	linearTime = 3 * time.Minute
	// recoveryMax is far more than any server needs, even on a busy machine.
	recoveryMax = 2 * time.Minute
	// abuseMin is the shortest time for which the rogue tenant misbehaves in a round.
	abuseMin  = 8 * time.Second
	writePoll = 50 * time.Millisecond
	// Without a backup, one of so many rounds with moves has a sweep.
	roundsPerSweep = 3
	// shortMove is about how long the move of a small tenant takes. The first fault is to hit the first move.
	shortMove = 500 * time.Millisecond
)

// round is one round of a cluster's life: clients work while faults come and go, and then all that
// they have seen is checked.
type round struct {
	*life
	*result
	// change is nil if the members stay the same.
	change *resize.Change
	// staying are the nodes that are members throughout the round.
	staying []*cluster.Node
}

func (l *life) play(s settings, seed uint64) *result {
	began := time.Now()
	r := round{life: l, result: &result{seed: seed, nodes: len(l.cluster.Nodes)}}
	defer func() { r.took = time.Since(began) }()
	if err := r.draw(s); err != nil {
		r.failed(err)
		return r.result
	}
	r.run(context.Background())
	return r.result
}

// run plays what was drawn, and records the broken promises.
func (r *round) run(ctx context.Context) {
	err := r.loadGuarded(ctx)
	for _, a := range r.accounts {
		err = errors.Join(err, a.close())
	}
	if err == nil {
		r.examine(ctx)
		err = fault.CheckStores(r.cluster, fault.DamageOf(r.plan))
	}
	if err == nil && len(r.violations) == 0 {
		err = fault.DamageOf(r.plan).Forget(ctx, r.cluster, r.checkedTenants())
	}
	if err == nil && len(r.violations) == 0 && r.conditions.has(withBackup) {
		err = r.strike(ctx)
	}
	// The end of a node explains most other failures, so it is reported whatever else has happened.
	if !is[*cluster.EndedError](err) {
		r.failed(r.cluster.Survived())
	}
	r.failed(err)
}

// checkedTenants returns the tenants that have a workload.
func (r *round) checkedTenants() (tenants []*cluster.Tenant) {
	for _, l := range r.ledgers {
		tenants = append(tenants, l.tenant)
	}
	return tenants
}

// random returns one of the round's independent sources of choices.
func (r *round) random(stream uint64) *rand.Rand { return rand.New(rand.NewPCG(r.seed, stream<<32)) }

// draw chooses the round's faults, abuses and membership change.
func (r *round) draw(s settings) (err error) {
	r.abuses = rogue.Draw(r.random(1), r.conditions.abuses)
	r.staying = r.cluster.Nodes
	if !r.conditions.has(resizing) {
		r.plan = fault.Plan(r.random(0), r.nodes, r.conditions.faults)
		if r.conditions.has(moves) {
			fault.Hasten(r.random(9), r.plan, shortMove)
		}
		r.planConnectionFaults(r.nodes)
		return nil
	}
	change := resize.Draw(r.random(2), r.nodes, s.resize)
	r.resize = &change
	size := r.nodes
	if change.Kind != resize.Remove {
		size++
	}
	r.plan = fault.Plan(r.random(0), size, r.conditions.faults)
	r.planConnectionFaults(size)
	if r.change, err = resize.Prepare(change, r.cluster, r.ballast, fault.CutsPower(r.plan)); err == nil {
		r.staying = r.change.Staying
	}
	return err
}

// planConnectionFaults adds the faults that every round of their conditions has.
func (r *round) planConnectionFaults(size int) {
	if r.conditions.has(lateBytes) {
		r.plan = append(r.plan, fault.PlanLateBytes(r.random(10), size)...)
	}
	if r.conditions.has(dialFaults) {
		r.plan = append(r.plan, fault.PlanDialFault(r.random(11), size))
	}
}

// loadGuarded calls load, and ends it at once if a promoted member loses its data.
func (r *round) loadGuarded(ctx context.Context) error {
	if r.change == nil {
		return r.load(ctx)
	}
	ctx, cancel := context.WithCancel(ctx)
	lost := make(chan error)
	go func() {
		err := r.change.Guard(ctx)
		if err != nil {
			cancel()
		}
		lost <- err
	}()
	err := r.load(ctx)
	cancel()
	return cmp.Or(<-lost, err)
}

// load runs the clients through the faults and the recovery, until all nodes and watches have caught up.
func (r *round) load(ctx context.Context) error {
	circumstances := workload.Round{Seed: r.seed, Staying: r.staying, Tenants: len(r.ledgers), Dir: r.dir}
	if r.change != nil && r.change.Kind == resize.Remove {
		circumstances.Leaving = r.change.Subject
	} else if r.change != nil {
		circumstances.Joining = r.change.Subject
	}
	if r.adoption != nil {
		circumstances.Source = r.adoption.Source
	}
	for _, l := range r.ledgers {
		a, err := l.openAccount(circumstances)
		if err != nil {
			return err
		}
		r.accounts = append(r.accounts, a)
	}
	ctx, cancel := context.WithCancel(ctx)
	moved := make(chan struct{})
	sweep := r.startSweep(ctx, moved)
	defer func() {
		cancel()
		<-sweep.ended
	}()
	deliverLate := func() {}
	if r.conditions.has(lateBytes) {
		deliverLate = fault.DelayRareRequests(r.cluster)
	}
	healed, err := r.disturb(ctx)
	close(moved)
	if err == nil && circumstances.Leaving != nil {
		err = r.cluster.Forget(circumstances.Leaving)
	}
	if err == nil {
		err = r.recover(ctx, healed, sweep)
	}
	deliverLate()
	if err != nil {
		return err
	}
	for _, a := range r.accounts {
		if err := a.clients.AwaitUpkeep(); err != nil {
			return err
		}
	}
	time.Sleep(calm)
	for _, a := range r.accounts {
		a.clients.Stop()
	}
	r.arrivals = r.cluster.Wire.Breaker.TakeArrivals()
	if err := r.cluster.CheckVoters(ctx); err != nil {
		return err
	}
	for _, a := range r.accounts {
		late, err := a.settle(ctx)
		if late != nil {
			r.broke("watches go on", late)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// disturb plays the faults and the membership change or the moves, and waits until the cluster takes writes
// again. Stalls, abuses and the flood end then at the latest. It returns the end of the faults and of the membership change.
func (r *round) disturb(ctx context.Context) (healed time.Time, err error) {
	began := time.Now()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	if r.conditions.has(slowLinks) {
		go fault.Stall(ctx, r.random(3), r.cluster.Wire, r.cluster.Nodes)
	}
	if len(r.abuses) > 0 {
		stop := rogue.Start(r.random(4), r.cluster.Tenant(rogue.Name), r.staying, r.abuses)
		defer func() {
			if breach := stop(); breach != nil {
				r.broke("a tenant stays within its limits", breach)
			}
		}()
	}
	if r.conditions.has(withFlood) {
		r.flood = workload.DrawFlood(r.random(13), r.staying)
		flood := startTask(func() error {
			r.flood.Run(ctx, r.accounts[0].tenant, r.accounts[0].from)
			return nil
		})
		defer func() {
			cancel()
			<-flood.ended
		}()
	}
	cues := move.NewCues()
	change := r.startChange(ctx, cues)
	defer func() {
		cancel()
		<-change.ended
	}()
	if r.conditions.has(moves) {
		select {
		case <-cues.Begun:
		case <-change.ended:
		}
	}
	if r.adoption != nil {
		err = r.adoption.Disturb(ctx, *r.switching)
	} else {
		err = fault.Run(ctx, r.cluster, r.plan)
	}
	healed = time.Now()
	close(cues.Healed)
	for _, a := range r.accounts {
		a.clients.Ease(true)
	}
	if err != nil {
		return healed, err
	}
	earliest := healed
	if len(r.abuses) > 0 {
		earliest = later(healed, began.Add(abuseMin))
	}
	if err := r.awaitWrites(ctx, change, earliest); err != nil {
		return healed, err
	}
	if r.change != nil || r.adoption != nil {
		healed = later(healed, change.endedAt)
	}
	return healed, nil
}

// task is a goroutine. Its other fields may be read once ended is closed.
type task struct {
	ended   chan struct{}
	endedAt time.Time
	err     error
}

func startTask(work func() error) *task {
	t := &task{ended: make(chan struct{})}
	go func() {
		defer close(t.ended)
		t.err = work()
		t.endedAt = time.Now()
	}()
	return t
}

// startChange starts the round's membership change, its moves or its switch, which exclude each other.
func (r *round) startChange(ctx context.Context, cues move.Cues) *task {
	return startTask(func() error {
		limit := cluster.Patience + r.conditions.transferTime()
		ctx, cancel := context.WithTimeout(ctx, limit)
		defer cancel()
		if r.conditions.has(moves) {
			tenants := append(r.checkedTenants(), r.sweeper.tenant)
			count, err := move.Run(ctx, r.random(8), tenants, cues)
			r.moves = &count
			return err
		}
		if r.adoption != nil {
			select {
			case <-cues.Healed:
				return r.adoption.Complete(ctx)
			case <-ctx.Done():
				return ctx.Err()
			}
		}
		if r.change == nil {
			return nil
		}
		err := r.change.Run(ctx)
		if err != nil && ctx.Err() != nil {
			return fmt.Errorf("the membership change hasn't ended within %v: %w", limit, err)
		}
		return err
	})
}

// startSweep starts the work of workload.SweeperTenant, which lasts at least until moved is closed if there are moves.
func (r *round) startSweep(ctx context.Context, moved <-chan struct{}) *task {
	return startTask(func() error {
		if r.sweeper == nil {
			return nil
		}
		sweeper, err := workload.NewSweeper(r.sweeper.recorder, r.sweeper.tenant, r.staying, r.sweeper.log)
		if err != nil {
			return err
		}
		defer sweeper.Close()
		if random := r.random(5); r.conditions.has(withBackup) || random.IntN(roundsPerSweep) == 0 {
			err = sweeper.Sweep(ctx, random)
		}
		if err == nil && r.conditions.has(moves) {
			err = sweeper.Churn(ctx, moved)
		}
		return err
	})
}

// stalledError reports a tenant that gets no write acknowledged although the faults have ended.
type stalledError struct {
	tenant string
	pause  time.Duration
}

func (e *stalledError) Error() string {
	return fmt.Sprintf("the faults have ended, but no write of tenant %s was acknowledged for %v", e.tenant, e.pause)
}

// awaitWrites waits until the change has ended, and each tenant has a write acknowledged that started
// after that and after earliest. A new member's transfer is no excuse for a long pause of the writes.
func (r *round) awaitWrites(ctx context.Context, change *task, earliest time.Time) error {
	limit := min(recoveryMax, cluster.Patience/2)
	undisturbed := time.Now()
	for changing := change.ended; ; {
		select {
		case <-changing:
			if change.err != nil {
				return change.err
			}
			changing, earliest = nil, later(earliest, time.Now())
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(writePoll):
		}
		if err := r.cluster.Revive(); err != nil {
			return err
		}
		if r.change != nil && r.change.Disturbing() {
			undisturbed = time.Now()
		}
		oldest := slices.MinFunc(r.accounts, func(a, b *account) int { return a.recorder.LastWrite().Compare(b.recorder.LastWrite()) })
		written := oldest.recorder.LastWrite()
		if changing == nil && written.After(earliest) {
			return nil
		}
		if time.Since(later(written, undisturbed)) > limit {
			return &stalledError{oldest.tenant.Name, limit}
		}
	}
}

func later(a, b time.Time) time.Time {
	if a.After(b) {
		return a
	}
	return b
}

// recover waits until no store is damaged, every node serves reads and writes of every tenant, and
// the sweep has ended. The callers take their time until then.
func (r *round) recover(ctx context.Context, healed time.Time, sweep *task) error {
	unnoticed, err := fault.DamageOf(r.plan).AwaitRepair(ctx, r.cluster)
	if err != nil {
		return err
	}
	// The time until the detection has a limit of its own.
	healed = later(healed, unnoticed)
	if err := r.cluster.Recover(ctx, r.checkedTenants()); err != nil {
		return err
	}
	for _, a := range r.accounts {
		if err := a.clients.AwaitWrites(); err != nil {
			return err
		}
	}
	r.recovery = time.Since(healed)
	if r.recovery > recoveryMax+r.conditions.transferTime() {
		r.broke("the cluster recovers soon", fmt.Errorf("that took %.0f s", r.recovery.Seconds()))
	}
	if <-sweep.ended; sweep.err != nil {
		return sweep.err
	}
	if r.sweeper != nil {
		if _, err := r.sweeper.tenant.AwaitReady(ctx); err != nil {
			return err
		}
	}
	for _, a := range r.accounts {
		a.clients.Ease(false)
		a.settled = a.recorder.Now()
	}
	return nil
}

// report records the violations of one tenant.
func (r *round) report(tenant *cluster.Tenant, found []check.Violation) {
	for _, violation := range found {
		if len(r.cluster.Tenants) > 1 {
			violation.Text = fmt.Sprintf("tenant %s: %s", tenant.Name, violation.Text)
		}
		r.violations = append(r.violations, violation)
	}
}

func (r *round) examine(ctx context.Context) {
	for _, a := range r.accounts {
		r.report(a.tenant, a.examine(ctx))
	}
	if r.sweeper != nil {
		_, found := r.sweeper.compare(ctx)
		r.report(r.sweeper.tenant, found)
	}
	if r.ballast != nil {
		if err := r.ballast.Verify(ctx); err != nil {
			r.broke("replicas are equal", err)
		}
	}
	if len(r.abuses) > 0 {
		rogue.Tidy(ctx, r.cluster)
	}
}
