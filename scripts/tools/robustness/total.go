package main

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"io.lattice/tools/robustness/fault"
	"io.lattice/tools/robustness/move"
)

// tally counts how often each name occurred.
type tally map[string]int

func (t tally) add(names ...string) {
	for _, name := range names {
		t[name]++
	}
}

func (t tally) sum() (sum int) {
	for _, count := range t {
		sum += count
	}
	return sum
}

func (t tally) String() string {
	var counts []string
	for _, name := range slices.Sorted(maps.Keys(t)) {
		counts = append(counts, fmt.Sprintf("%s %d", name, t[name]))
	}
	return strings.Join(counts, ", ")
}

// total of all rounds.
type total struct {
	product    string
	began      time.Time
	rounds     int
	calls      int
	watches    int
	violations int
	// recovery is the longest.
	recovery time.Duration
	// disasters counts the rounds with a restore, and restores is their sum.
	disasters int
	restores  restore
	moves     move.Count
	// delay is that of the latest arrival.
	delay time.Duration

	sizes, conditions, faults, changes, kills, abuses, steps, arrivals, switches, damages tally
}

func newTotal(s settings) *total {
	t := &total{
		product: s.server.Name(), began: time.Now(),
		sizes: tally{}, conditions: tally{}, faults: tally{}, changes: tally{}, kills: tally{}, abuses: tally{}, steps: tally{},
		arrivals: tally{}, switches: tally{}, damages: tally{},
	}
	for _, name := range conditionNames(s.server) {
		t.conditions[name] = 0
	}
	return t
}

func (t *total) add(r *result, c conditions) {
	t.rounds++
	for _, a := range r.accounts {
		t.calls += len(a.seen.Calls)
		t.watches += len(a.seen.Watches)
	}
	t.violations += len(r.violations)
	t.recovery = max(t.recovery, r.recovery)
	t.sizes.add(fmt.Sprintf("of %d:", r.nodes))
	t.conditions.add(c.names...)
	for _, planned := range r.plan {
		t.faults.add(planned.Name())
	}
	if damage := fault.DamageOf(r.plan); damage != nil {
		t.damages.add(damage.Stages()...)
	}
	if r.resize != nil {
		t.changes.add(string(r.resize.Kind))
		t.kills.add(r.resize.Kills()...)
	}
	if r.adoption != nil {
		t.switches.add(r.switching.Kinds()...)
		t.switches["aborted attempts"] += r.adoption.Aborted
	}
	t.abuses.add(r.abuses...)
	for _, arrival := range r.arrivals {
		t.arrivals.add(arrival.Kind)
		t.delay = max(t.delay, arrival.Delay)
	}
	for _, step := range r.steps {
		t.steps.add(step.Kind)
	}
	if r.moves != nil {
		t.moves.Add(*r.moves)
	}
	if r.restore != nil {
		t.disasters++
		t.restores.add(*r.restore)
	}
}

func (t *total) String() string {
	text := fmt.Sprintf("rounds in clusters %v\nrounds by condition: %v\n", t.sizes, t.conditions)
	if len(t.changes) > 0 {
		text += fmt.Sprintf("membership changes: %v\nkills by step and side: %v\n", t.changes, t.kills)
	}
	if t.conditions[lateBytes] > 0 {
		text += fmt.Sprintf("late arrivals %d, after up to %.0f s: %v\n", t.arrivals.sum(), t.delay.Seconds(), t.arrivals)
	}
	if d := t.damages; len(d) > 0 {
		text += fmt.Sprintf("damages: injected %d, detected %d, repaired %d, kills during a repair %d\n",
			d[fault.Injected], d[fault.Detected], d[fault.Repaired], d[fault.Interrupted])
	}
	if len(t.switches) > 0 {
		text += fmt.Sprintf("switches: %v\n", t.switches)
	}
	if len(t.abuses) > 0 {
		text += fmt.Sprintf("abuses: %v\n", t.abuses)
	}
	if len(t.steps) > 0 {
		text += fmt.Sprintf("operator's steps %d: %v\n", t.steps.sum(), t.steps)
	}
	if t.conditions[moves] > 0 {
		text += fmt.Sprintf("moves: %v\n", t.moves)
	}
	if t.disasters > 0 {
		text += fmt.Sprintf("disasters %d: %v\n", t.disasters, t.restores)
	}
	if t.conditions[withOperator] == t.rounds {
		return text + fmt.Sprintf("%s: rounds %d in %.0f s, violations %d", t.product, t.rounds, time.Since(t.began).Seconds(), t.violations)
	}
	return text + fmt.Sprintf("%s: rounds %d in %.0f s, calls %d, watches %d, faults %d (%v), served again after %.1f s at the latest, violations %d",
		t.product, t.rounds, time.Since(t.began).Seconds(), t.calls, t.watches, t.faults.sum(), t.faults, t.recovery.Seconds(), t.violations)
}
