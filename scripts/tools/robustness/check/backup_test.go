package check

import (
	"slices"
	"testing"

	"io.lattice/tools/robustness/history"
	"io.lattice/tools/robustness/model"
)

func segmentOf(log *model.Log, first, last int64) history.Segment {
	s := history.Segment{Name: "log", First: first, Last: last}
	for revision := first; revision <= last; revision++ {
		s.Events = append(s.Events, log.Changes(revision)...)
	}
	return s
}

// trueTimeline is a backup of the example log. Two leaders have each written a second segment.
func trueTimeline(log *model.Log) history.Timeline {
	return history.Timeline{
		Bases:    []history.Snapshot{{Revision: 2, Events: slices.Clone(log.Changes(2))}},
		Segments: []history.Segment{segmentOf(log, 3, 2), segmentOf(log, 3, 3), segmentOf(log, 3, 4), segmentOf(log, 5, 5)},
	}
}

func TestATrueBackupIsAccepted(t *testing.T) {
	log := exampleLog(t)

	wantNone(t, Backup(log, trueTimeline(log), history.Mark{Revision: 5}, 0))
}

func TestAWrongBackupIsFound(t *testing.T) {
	for name, spoil := range map[string]func(*history.Timeline, *history.Mark){
		"a reported gap":          func(_ *history.Timeline, m *history.Mark) { m.Gaps = 1 },
		"a mark beyond the end":   func(_ *history.Timeline, m *history.Mark) { m.Revision = 6 },
		"no base":                 func(b *history.Timeline, _ *history.Mark) { b.Bases = nil },
		"a base without a key":    func(b *history.Timeline, _ *history.Mark) { b.Bases[0].Events = nil },
		"a missing segment":       func(b *history.Timeline, _ *history.Mark) { b.Segments = slices.Delete(b.Segments, 2, 3) },
		"a missing change":        func(b *history.Timeline, _ *history.Mark) { b.Segments[2].Events = b.Segments[2].Events[1:] },
		"a wrong sibling":         func(b *history.Timeline, _ *history.Mark) { b.Segments[1].Events[0].KV.Value = "?" },
		"a change beyond the end": func(b *history.Timeline, _ *history.Mark) { b.Segments[1].Events = b.Segments[2].Events },
	} {
		t.Run(name, func(t *testing.T) {
			log := exampleLog(t)
			timeline, mark := trueTimeline(log), history.Mark{Revision: 5}
			spoil(&timeline, &mark)

			wantBroken(t, Backup(log, timeline, mark, 0), WholeBackup)
		})
	}
}

func TestOnlyTheEndOfALeaseMayBeInTheBackupUnseen(t *testing.T) {
	for key, promises := range map[string][]string{"leased": nil, "a": {WholeBackup}} {
		log := exampleLog(t)
		appendTo(t, log, history.Step{Do: history.Put, Key: "leased", Lease: 7}, history.Step{Do: history.Delete, Key: key})
		timeline := trueTimeline(log)
		timeline.Segments = append(timeline.Segments, segmentOf(log, 6, 7))
		log.Truncate(6)

		wantBroken(t, Backup(log, timeline, history.Mark{Revision: 6}, 0), promises...)
	}
}
