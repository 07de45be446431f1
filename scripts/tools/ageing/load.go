package main

import (
	"context"
	"fmt"
	"io"
	"regexp"
	"sync"
	"time"
)

// activity is a step that is repeated at a fixed pace. A step that takes longer is not made up for.
type activity struct {
	name   string
	period time.Duration
	step   step
	count  int
}

// step is given the number of earlier steps. Its error ends the run.
type step func(ctx context.Context, number int) error

// retried repeats a step that fails, for example during an election.
func retried(s step) step {
	return func(ctx context.Context, number int) error {
		return retry(ctx, func(ctx context.Context) error { return s(ctx, number) })
	}
}

// load keeps the amount of live data constant, but uses no key, lease, token or tenant name twice.
type load struct {
	nodes      []*node
	activities []*activity
}

// newLoad creates the second group and the tenants that last for the whole run.
func newLoad(ctx context.Context, nodes []*node) (*load, error) {
	l := &load{nodes: nodes}
	if err := nodes[0].administer(ctx, "group/create", fmt.Sprintf(`{"name":%q,"nodes":["n1","n2","n3"]}`, groups[1]), ""); err != nil {
		return nil, err
	}
	for i, group := range groups {
		write, err := newWriter(ctx, nodes[i], group)
		if err != nil {
			return nil, err
		}
		l.activities = append(l.activities, &activity{name: "writes in " + group, period: 200 * time.Millisecond, step: retried(write)})
	}
	l.activities = append(l.activities,
		&activity{name: "sessions", period: time.Second, step: retried(l.session)},
		&activity{name: "tenants", period: 15 * time.Second, step: l.tenantLife},
		&activity{name: "snapshots", period: 30 * time.Second, step: retried(l.snapshot)},
		&activity{name: "scrapes", period: 5 * time.Second, step: l.scrape})
	return l, createSessionTenant(ctx, nodes[0])
}

// via spreads the steps over the nodes.
func (l *load) via(number int) *node { return l.nodes[number%len(l.nodes)] }

// runUntil runs each activity at least once, and returns when no step is in flight.
func (l *load) runUntil(ctx context.Context, end time.Time, fail func(error)) {
	phase, cancel := context.WithDeadline(ctx, end)
	defer cancel()
	var running sync.WaitGroup
	for _, a := range l.activities {
		running.Go(func() {
			for ticks, more := time.Tick(a.period), true; more; more = phase.Err() == nil {
				if err := a.step(ctx, a.count); err != nil {
					fail(fmt.Errorf("%s: %w", a.name, err))
				}
				a.count++
				select {
				case <-ticks:
				case <-phase.Done():
				}
			}
		})
	}
	running.Wait()
}

// printTotals says how much the cluster has seen. It fails if the first node has not done the work that ages it.
func (l *load) printTotals(ctx context.Context, out io.Writer) error {
	fmt.Fprint(out, "\n| Event | Count |\n|---|--:|\n")
	for _, a := range l.activities {
		fmt.Fprintf(out, "| %s | %d |\n", a.name, a.count)
	}
	metrics, err := l.nodes[0].get(ctx, "/metrics")
	if err != nil {
		return err
	}
	for _, counter := range []struct{ name, metric string }{
		{"checkpoints", "etcd_debugging_snap_save_total_duration_seconds_count"},
		{"compactions", "etcd_debugging_mvcc_db_compaction_total_duration_milliseconds_count"},
	} {
		found := regexp.MustCompile(`(?m)^` + counter.metric + ` ([1-9]\d*)`).FindStringSubmatch(metrics)
		if found == nil {
			return fmt.Errorf("n1 has counted no %s in %s", counter.name, counter.metric)
		}
		fmt.Fprintf(out, "| %s on n1 | %s |\n", counter.name, found[1])
	}
	return nil
}
