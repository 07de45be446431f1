package main

import (
	"context"
	"errors"
	"slices"

	"io.lattice/tools/robustness/check"
	"io.lattice/tools/robustness/cluster"
	"io.lattice/tools/robustness/history"
	"io.lattice/tools/robustness/model"
	"io.lattice/tools/robustness/workload"
)

// ledger is all that has been seen of one tenant during a cluster's life.
type ledger struct {
	tenant    *cluster.Tenant
	recorder  *workload.Recorder
	followers map[*cluster.Node]*workload.Follower
	log       *model.Log
	// open has calls of the last round that may still take effect.
	open []history.Call
	// leases has the last round's calls about leases.
	leases      []history.LeaseCall
	compactions []history.Compaction
	// rights are the users and roles that the nodes had when they were last compared.
	rights []string
}

func newLedger(tenant *cluster.Tenant) *ledger {
	return &ledger{
		tenant: tenant, recorder: workload.NewRecorder(), followers: map[*cluster.Node]*workload.Follower{}, log: model.NewLog(1, nil),
	}
}

// follow keeps a follower on each of these nodes, and on no other.
func (l *ledger) follow(nodes []*cluster.Node) {
	for node, follower := range l.followers {
		if !slices.Contains(nodes, node) {
			follower.Stop()
			delete(l.followers, node)
		}
	}
	for _, node := range nodes {
		if l.followers[node] == nil {
			l.followers[node] = workload.Follow(l.recorder, l.tenant, node, l.log.Last())
		}
	}
}

// followed returns all that the followers have been told.
func (l *ledger) followed() []history.Watch {
	var watches []history.Watch
	for _, follower := range l.followers {
		watches = append(watches, follower.Watches()...)
	}
	return watches
}

// compare checks that all nodes store what the log ends with, and returns the first node's content.
func (l *ledger) compare(ctx context.Context) (history.Content, []check.Violation) {
	contents, err := l.tenant.ReadAll(ctx, l.log.Last())
	if err != nil {
		return history.Content{}, []check.Violation{{Promise: "replicas are equal", Text: err.Error()}}
	}
	l.rights = contents[0].Rights
	return contents[0], check.Replicas(l.log, l.log.Last(), contents)
}

// account is one tenant's part of a round.
type account struct {
	*ledger
	clients *workload.Workload
	// from is the revision before the round, and reached one that all nodes and watches have after it.
	from, reached int64
	// start is the round's start and settled the time when all nodes served again, by the recorder's clock.
	start, settled int64
	seen           workload.Seen
	permits        []history.Permit
	// draw makes a picture of a history that isn't linearizable.
	draw func(path string) error
}

func (l *ledger) openAccount(round workload.Round) (*account, error) {
	l.follow(round.Staying)
	a := &account{ledger: l, from: l.log.Last(), start: l.recorder.Now()}
	var err error
	a.clients, err = workload.Start(l.recorder, l.tenant, a.from, round)
	return a, err
}

// settle waits until all watches and nodes have caught up with the clients, which have stopped.
func (a *account) settle(ctx context.Context) (late, err error) {
	if err = a.clients.AwaitRights(); err != nil {
		return nil, err
	}
	if a.reached, err = a.tenant.AwaitReady(ctx); err != nil {
		return nil, err
	}
	late = a.clients.Finish(a.reached)
	for _, follower := range a.followers {
		late = errors.Join(late, follower.Await(a.reached))
	}
	return late, a.tenant.AwaitLeaseEnds(ctx, a.formerLeases())
}

// formerLeases are those of the last round, whose time was over before this one had ended.
func (l *ledger) formerLeases() map[int64]bool {
	former := map[int64]bool{}
	for _, call := range l.leases {
		if call.Do == history.Grant && call.Fate == history.Answered {
			former[call.Lease] = true
		}
	}
	return former
}

// close ends the clients, and collects what they have seen.
func (a *account) close() error {
	a.clients.Stop()
	err := a.clients.Close()
	a.seen, a.permits = a.recorder.Take(), a.recorder.Permits()
	a.seen.Watches = append(a.seen.Watches, a.followed()...)
	return err
}

// examine checks the tenant's history and what the nodes store of it.
func (a *account) examine(ctx context.Context) []check.Violation {
	calls, watches := a.seen.Calls, a.seen.Watches
	all := check.Extend(a.log, a.reached, watches)
	add := func(found []check.Violation) { all = append(all, found...) }
	_, found := a.compare(ctx)
	add(found)

	seen := check.NewSightings(calls, watches)
	owners, found := check.Answers(a.log, calls)
	add(found)
	open := a.open
	for _, call := range calls {
		if call.Fate == history.Open && call.Request.Writes() {
			open = append(open, call)
		}
	}
	var ends check.Ends
	a.open, ends, found = check.Open(a.log, a.from, owners, open, seen)
	add(found)
	// Leases of the last round may end in this one.
	add(check.Leases(a.log, append(a.leases, a.seen.Leases...), calls, ends, seen, a.settled))
	add(check.Defects(calls, a.seen.Leases))
	a.leases = a.seen.Leases
	add(check.RealTime(calls, seen))
	add(check.NeverBack(calls))
	a.compactions = append(a.compactions, a.seen.Compactions...)
	add(check.Watches(a.log, watches, a.compactions))
	add(check.Snapshots(a.log, a.seen.Snapshots, a.recorder.Compacted()))
	add(check.Refusals(calls, a.compactions))
	add(check.Permits(calls, a.permits))
	found, a.draw = check.Linear(a.log, a.from, calls, owners, seen, linearTime)
	add(found)

	// What the round before left open has had a whole round, with an end without faults.
	a.recorder.ForgetAttempts(a.start)
	a.open = slices.DeleteFunc(a.open, func(call history.Call) bool { return call.Begin < a.start })
	return all
}
