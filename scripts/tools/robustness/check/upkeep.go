package check

import (
	"fmt"
	"slices"
	"strings"

	"io.lattice/tools/robustness/history"
	"io.lattice/tools/robustness/model"
)

const (
	// gone is what a read is refused with whose revision is compacted.
	gone = "required revision has been compacted"
	// oldUsers is what a call is refused with if users or roles change meanwhile.
	oldUsers = "revision of auth store is old"
	// notForLearners is the error of a call that a learner doesn't serve.
	notForLearners = "not supported for learner"
)

// Refusals checks that calls are refused only for leases that have ended, which Leases looks at, for permissions, which Permits
// looks at, for users that change, by learners, and for history that somebody wanted to be dropped.
func Refusals(calls []history.Call, compactions []history.Compaction) []Violation {
	var found []Violation
	for i := range calls {
		call := &calls[i]
		if call.Fate != history.Refused || strings.Contains(call.Error, NoLease) || strings.Contains(call.Error, oldUsers) ||
			call.Guest && strings.Contains(call.Error, denied) || call.Learner && strings.Contains(call.Error, notForLearners) {
			continue
		}
		old := call.Request.Then[0].Revision
		dropped := slices.ContainsFunc(compactions, func(c history.Compaction) bool { return c.Revision > old && c.Begin < call.End })
		if old == 0 || !dropped || !strings.Contains(call.Error, gone) {
			found = append(found, broken("nothing is refused without a reason", call.Error, call))
		}
	}
	return found
}

// Snapshots checks that each has all keys as they were at its revision, all history that isn't compacted, and nothing else.
//
// compacted is the highest revision that anybody wanted to compact.
func Snapshots(log *model.Log, snapshots []history.Snapshot, compacted int64) []Violation {
	var found []Violation
	for i := range snapshots {
		if v := snapshot(log, &snapshots[i], compacted); v != nil {
			found = append(found, *v)
		}
	}
	return found
}

func snapshot(log *model.Log, s *history.Snapshot, compacted int64) *Violation {
	const promise = "snapshots are whole"
	var v Violation
	if s.Error != "" {
		v = broken(promise, s.Error, s)
		return &v
	}
	if !log.Has(s.Revision) {
		// It is from before the first write, or something has ended after the round: a lease for example.
		return nil
	}
	saved := map[int64][]history.Event{}
	for _, event := range s.Events {
		revision := event.KV.Mod
		if revision <= log.First || !slices.ContainsFunc(log.Changes(revision), event.Same) {
			v = broken(promise, "it has what never was", s, event)
			return &v
		}
		saved[revision] = append(saved[revision], event)
	}
	for _, kv := range log.At(s.Revision).Range("\x00", "\x00") {
		if !slices.ContainsFunc(saved[kv.Mod], history.Event{KV: *kv}.Same) {
			v = broken(promise, "a key is missing", s, kv)
			return &v
		}
	}
	for revision := max(compacted, log.First) + 1; revision <= s.Revision; revision++ {
		if len(saved[revision]) != len(log.Changes(revision)) {
			v = broken(promise, fmt.Sprintf("it has not all of revision %d, and %d is the last that may be compacted", revision, compacted), s)
			return &v
		}
	}
	return nil
}
