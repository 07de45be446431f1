package check

import (
	"fmt"
	"slices"

	"io.lattice/tools/robustness/history"
	"io.lattice/tools/robustness/model"
)

// WholeBackup is the promise that a backup has every change up to its mark, and nothing else.
const WholeBackup = "the backup has the whole history"

// Backup checks that every object of a timeline is true to the log, including those that no mark
// names, and that the segments lead from the oldest base to the mark without a gap.
//
// A lease may end just before the nodes are killed, so that the backup has its end and no watch does.
// Backup appends such revisions to the log. compacted is the highest revision that anybody wanted to compact.
func Backup(log *model.Log, timeline history.Timeline, mark history.Mark, compacted int64) []Violation {
	if mark.Gaps != 0 || len(timeline.Bases) == 0 {
		return []Violation{broken(WholeBackup, fmt.Sprintf("it reports %d gaps and has %d bases", mark.Gaps, len(timeline.Bases)), mark)}
	}
	var found []Violation
	reached := timeline.Bases[0].Revision
	for _, s := range timeline.Segments {
		if v := segment(log, s); v != nil {
			found = append(found, *v)
		}
		if s.First <= reached+1 {
			reached = max(reached, s.Last)
		}
	}
	if reached < mark.Revision {
		found = append(found, broken(WholeBackup, fmt.Sprintf("no segment has revision %d", reached+1), mark))
	}
	for _, v := range Snapshots(log, timeline.Bases, compacted) {
		v.Promise = WholeBackup
		found = append(found, v)
	}
	return found
}

func segment(log *model.Log, s history.Segment) *Violation {
	differs := func(text string, evidence ...fmt.Stringer) *Violation {
		v := broken(WholeBackup, s.Name+" "+text, evidence...)
		return &v
	}
	rest := s.Events
	for revision := s.First; revision <= s.Last; revision++ {
		count := 0
		for count < len(rest) && rest[count].KV.Mod == revision {
			count++
		}
		saved := rest[:count]
		rest = rest[count:]
		if revision == log.Last()+1 && log.Append(saved) == nil && endedLease(log, revision) == 0 {
			return differs(fmt.Sprintf("has revision %d, which nobody has made", revision), events(saved))
		}
		if revision <= log.First || revision > log.Last() {
			return differs(fmt.Sprintf("has revision %d, which the history lacks", revision), events(saved))
		}
		if made := log.Changes(revision); !slices.EqualFunc(saved, made, history.Event.Same) {
			return differs(fmt.Sprintf("differs at revision %d: it has %d changes, and %d were made", revision, len(saved), len(made)),
				events(saved), events(made))
		}
	}
	if len(rest) > 0 {
		return differs("has a change out of order", rest[0])
	}
	return nil
}
