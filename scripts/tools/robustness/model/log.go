package model

import (
	"fmt"
	"slices"
	"sort"

	"io.lattice/tools/robustness/history"
)

// Log is every change of the keys from a known state on, in the order of the revisions.
type Log struct {
	// First is the revision of the state that the log begins with.
	First int64
	// changes of revision First+1 and so on.
	changes [][]history.Event
	keys    []string
	records map[string][]record
}

// record is what a key is from a revision on; kv is nil if it isn't there.
type record struct {
	from int64
	kv   *history.KV
}

// NewLog begins with the records that there are at a revision.
func NewLog(revision int64, start []history.KV) *Log {
	l := &Log{First: revision, records: map[string][]record{}}
	for _, kv := range start {
		l.set(kv.Key, record{from: revision, kv: &kv})
	}
	return l
}

func (l *Log) set(key string, r record) {
	before, known := l.records[key]
	if !known {
		place, _ := slices.BinarySearch(l.keys, key)
		l.keys = slices.Insert(l.keys, place, key)
	}
	// A key that changes twice in a revision is what it is in the end.
	if len(before) > 0 && before[len(before)-1].from == r.from {
		before[len(before)-1] = r
		return
	}
	l.records[key] = append(before, r)
}

// Append adds the changes of the next revision.
func (l *Log) Append(events []history.Event) error {
	next := l.Last() + 1
	if len(events) == 0 {
		return fmt.Errorf("revision %d has no events", next)
	}
	for _, event := range events {
		if event.KV.Mod != next {
			return fmt.Errorf("an event of revision %d stands where those of %d should: %s", event.KV.Mod, next, event)
		}
		if event.Deletion {
			l.set(event.KV.Key, record{from: next})
		} else {
			l.set(event.KV.Key, record{from: next, kv: &event.KV})
		}
	}
	l.changes = append(l.changes, events)
	return nil
}

// Truncate drops the changes after a revision that the log has.
func (l *Log) Truncate(revision int64) {
	l.changes = l.changes[:revision-l.First]
	for key, records := range l.records {
		l.records[key] = slices.DeleteFunc(records, func(r record) bool { return r.from > revision })
	}
}

// Last is the newest revision.
func (l *Log) Last() int64 { return l.First + int64(len(l.changes)) }

// Changes of a revision after First, up to Last.
func (l *Log) Changes(revision int64) []history.Event { return l.changes[revision-l.First-1] }

// Has tells whether the state at a revision is known.
func (l *Log) Has(revision int64) bool { return revision >= l.First && revision <= l.Last() }

// At is the state at a revision that the log has.
func (l *Log) At(revision int64) View {
	if !l.Has(revision) {
		panic(fmt.Sprintf("revision %d isn't between %d and %d", revision, l.First, l.Last()))
	}
	return &moment{log: l, revision: revision}
}

type moment struct {
	log      *Log
	revision int64
}

func (m *moment) Get(key string) *history.KV {
	records := m.log.records[key]
	after := sort.Search(len(records), func(i int) bool { return records[i].from > m.revision })
	if after == 0 {
		return nil
	}
	return records[after-1].kv
}

func (m *moment) Range(from, end string) []*history.KV {
	var found []*history.KV
	first, _ := slices.BinarySearch(m.log.keys, from)
	for _, key := range m.log.keys[first:] {
		if !history.InRange(key, from, end) {
			break
		}
		if kv := m.Get(key); kv != nil {
			found = append(found, kv)
		}
	}
	return found
}

// Keys are all that ever were, sorted.
func (l *Log) Keys() []string { return slices.Clone(l.keys) }
