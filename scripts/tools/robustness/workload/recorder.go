// Package workload has the clients that use a cluster, and keeps what they see.
package workload

import (
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"io.lattice/tools/robustness/history"
)

// Recorder keeps what clients see. Any goroutine may use it.
type Recorder struct {
	start time.Time
	// easy is whether callers take their time.
	easy atomic.Bool

	mu      sync.Mutex
	seen    Seen
	permits []history.Permit
	clients int
	// newest revision that a call was answered with.
	newest int64
	// written is the start of the latest put that was acknowledged.
	written int64
	// followed is the newest that a Follower was told of.
	followed int64
	// compacted is the highest that anybody wanted to compact.
	compacted int64
}

// NewRecorder starts the clock of the history.
func NewRecorder() *Recorder { return &Recorder{start: time.Now()} }

// Now is the history's time.
func (r *Recorder) Now() int64 { return int64(time.Since(r.start)) }

// NewClient gives a number that no other client has.
func (r *Recorder) NewClient() int {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.clients++
	return r.clients
}

func (r *Recorder) add(call history.Call) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.seen.Calls = append(r.seen.Calls, call)
	r.newest = max(r.newest, call.Answer.Revision)
	if call.Fate == history.Answered && !call.Request.Txn && call.Request.Then[0].Do == history.Put {
		r.written = max(r.written, call.Begin)
	}
}

// LastWrite returns the start of the latest put that was acknowledged.
func (r *Recorder) LastWrite() time.Time {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.start.Add(time.Duration(r.written))
}

func (r *Recorder) addWatch(watch history.Watch) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.seen.Watches = append(r.seen.Watches, watch)
}

func (r *Recorder) addLeaseCall(call history.LeaseCall) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.seen.Leases = append(r.seen.Leases, call)
}

func (r *Recorder) addCompaction(compaction history.Compaction) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.seen.Compactions = append(r.seen.Compactions, compaction)
}

func (r *Recorder) addSnapshot(snapshot history.Snapshot) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.seen.Snapshots = append(r.seen.Snapshots, snapshot)
}

func (r *Recorder) follow(revision int64) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.followed = max(r.followed, revision)
}

// Followed is the highest revision that a follower was told of.
func (r *Recorder) Followed() int64 {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.followed
}

func (r *Recorder) willCompact(revision int64) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.compacted = max(r.compacted, revision)
}

// Compacted is the highest revision that anybody wanted to compact.
func (r *Recorder) Compacted() int64 {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.compacted
}

// Rewind says that the tenant was restored at a revision and with a compact revision. It drops what
// has been seen since the last Take.
func (r *Recorder) Rewind(revision, compacted int64) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.seen, r.newest, r.followed, r.compacted = Seen{}, revision, revision, compacted
}

func (r *Recorder) addPermit(change history.Permit) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.permits = append(r.permits, change)
}

// permitted says that the last attempt has succeeded.
func (r *Recorder) permitted() {
	now := r.Now()
	r.mu.Lock()
	defer r.mu.Unlock()
	r.permits[len(r.permits)-1].End = now
}

// Permits are all changes of the guest's permission.
func (r *Recorder) Permits() []history.Permit {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.Clone(r.permits)
}

// ForgetAttempts says that changes tried before a moment, and never answered, don't come into force any more.
func (r *Recorder) ForgetAttempts(before int64) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.permits = slices.DeleteFunc(r.permits, func(p history.Permit) bool { return p.End == 0 && p.Begin < before })
}

// Newest is the highest revision that a call was answered with.
func (r *Recorder) Newest() int64 {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.newest
}

// Seen is what clients have seen for a while.
type Seen struct {
	Calls       []history.Call       `json:"calls"`
	Watches     []history.Watch      `json:"watches"`
	Leases      []history.LeaseCall  `json:"leases"`
	Compactions []history.Compaction `json:"compactions"`
	Snapshots   []history.Snapshot   `json:"snapshots"`
}

// Take returns what has ended since it was last asked.
func (r *Recorder) Take() Seen {
	r.mu.Lock()
	defer r.mu.Unlock()
	taken := r.seen
	r.seen = Seen{}
	return taken
}
