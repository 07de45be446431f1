package main

import (
	"compress/gzip"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"io.lattice/tools/robustness/adoption"
	"io.lattice/tools/robustness/check"
	"io.lattice/tools/robustness/cluster"
	"io.lattice/tools/robustness/fault"
	"io.lattice/tools/robustness/history"
	"io.lattice/tools/robustness/move"
	"io.lattice/tools/robustness/operator"
	"io.lattice/tools/robustness/resize"
	"io.lattice/tools/robustness/wire"
	"io.lattice/tools/robustness/workload"
)

// Of a round's violations as many are printed, with lines of that length; all are in its file.
const (
	shownMax = 3
	lineMax  = 400
)

// result of a round.
type result struct {
	seed  uint64
	nodes int
	plan  []fault.Planned
	// resize is nil if the members stay the same.
	resize *resize.Plan
	// moves is nil if the tenants stay in their groups.
	moves  *move.Count
	abuses []string
	// flood is nil if no client floods the cluster.
	flood *workload.Flood
	// switching and adoption are nil unless a tenant switches from an etcd.
	switching *adoption.Plan
	adoption  *adoption.Adoption
	// arrivals are the late bytes that have reached a node.
	arrivals []wire.Arrival
	// steps are what an operator has done, in order.
	steps []operator.Step
	took  time.Duration
	// recovery is how long it took from the end of all faults until every node served.
	recovery time.Duration
	// restore is nil unless the round has ended with a disaster and a correct restore.
	restore    *restore
	accounts   []*account
	violations []check.Violation
}

// failed records an error that has ended the round, under the promise that it breaks. nil is ignored.
func (r *result) failed(err error) {
	breach, breached := errors.AsType[*operator.Breach](err)
	unswitched, stuck := errors.AsType[*adoption.Breach](err)
	switch {
	case err == nil:
	case is[*cluster.EndedError](err):
		r.broke("no node ends by itself", err)
	case breached:
		r.broke(breach.Promise, err)
	case stuck:
		r.broke(unswitched.Promise, err)
	case is[*cluster.BehindError](err):
		r.broke("nothing stale is called linearizable", err)
	case is[*cluster.VotersError](err):
		r.broke("a member's voters are those of its log", err)
	case is[*fault.StoreError](err):
		r.broke("only faults damage a store, and it is repaired", err)
	case is[*resize.LostError](err):
		r.broke("a promotion keeps the member's data", err)
	case is[*workload.RevisionError](err):
		r.broke("nothing is lost", err)
	case is[*move.FailedError](err):
		r.broke("only a fault makes a move fail", err)
	case is[*move.StuckError](err):
		r.broke("moves go on when the faults end", err)
	case is[*stalledError](err):
		r.broke("writes go on when the faults end", err)
	default:
		r.broke("the cluster recovers", err)
	}
}

func is[E error](err error) bool {
	_, found := errors.AsType[E](err)
	return found
}

func (r *result) broke(promise string, err error) {
	r.violations = append(r.violations, check.Violation{Promise: promise, Text: err.Error()})
}

func (r *result) fates() (answered, open int) {
	for _, a := range r.accounts {
		for _, call := range a.seen.Calls {
			switch call.Fate {
			case history.Answered:
				answered++
			case history.Open:
				open++
			}
		}
	}
	return answered, open
}

// faults describes all that has disturbed the cluster.
func (r *result) faults() []string {
	var faults []string
	if r.resize != nil {
		faults = append(faults, r.resize.String())
	}
	if r.adoption != nil {
		faults = append(faults, fmt.Sprintf("%v, %d switches aborted", r.switching, r.adoption.Aborted))
	}
	if len(r.abuses) > 0 {
		faults = append(faults, "abuses "+strings.Join(r.abuses, ", "))
	}
	if r.flood != nil {
		faults = append(faults, r.flood.String())
	}
	for _, planned := range r.plan {
		faults = append(faults, planned.String())
	}
	for _, step := range r.steps {
		faults = append(faults, step.String())
	}
	return faults
}

func (r *result) String() string {
	answered, open := r.fates()
	text := fmt.Sprintf("seed %d, %d nodes, %.0f s (%.1f until all served again): %d calls answered, %d open; %s",
		r.seed, r.nodes, r.took.Seconds(), r.recovery.Seconds(), answered, open, strings.Join(r.faults(), "; "))
	if r.steps != nil {
		text = fmt.Sprintf("seed %d, %d nodes, %.0f s: %s", r.seed, r.nodes, r.took.Seconds(), strings.Join(r.faults(), "; "))
	}
	if r.moves != nil {
		text += "\n  moves: " + r.moves.String()
	}
	if r.restore != nil {
		text += "\n  disaster: " + r.restore.String()
	}
	for i, violation := range r.violations {
		if i == shownMax {
			text += fmt.Sprintf("\n  and %d more", len(r.violations)-i)
			break
		}
		text += "\n  BROKEN " + shortened(violation.String())
	}
	return text
}

func shortened(text string) string {
	lines := strings.Split(text, "\n")
	for i, line := range lines {
		if len(line) > lineMax {
			lines[i] = strings.ToValidUTF8(line[:lineMax], "") + "…"
		}
	}
	return strings.Join(lines, "\n")
}

// save keeps what was seen, beside the nodes' files.
func (r *result) save(dir string) error {
	file, err := os.Create(filepath.Join(dir, fmt.Sprintf("history-%d.json.gz", r.seed)))
	if err != nil {
		return err
	}
	histories := map[string]any{}
	for _, a := range r.accounts {
		histories[a.tenant.Name] = map[string]any{"seen": a.seen, "permits": a.permits}
		if a.draw != nil {
			err = errors.Join(err, a.draw(filepath.Join(dir, fmt.Sprintf("history-%d-%s.html", r.seed, a.tenant.Name))))
		}
	}
	packed := gzip.NewWriter(file)
	content := map[string]any{"violations": r.violations, "faults": r.faults(), "tenants": histories}
	return errors.Join(err, json.NewEncoder(packed).Encode(content), packed.Close(), file.Close())
}
