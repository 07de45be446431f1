package history

import "fmt"

// Mark is what a cluster reports about the continuous backup of a tenant.
type Mark struct {
	// Version counts the changes of the mark.
	Version  int64
	Timeline string
	// Revision is the last one in the backup.
	Revision int64
	Gaps     int64
	// OK is true if the revision can be restored, and the last uploads have succeeded.
	OK      bool
	Failure string
}

func (m Mark) String() string {
	return fmt.Sprintf("mark at revision %d of timeline %q (OK %t, gaps %d, failure %q)", m.Revision, m.Timeline, m.OK, m.Gaps, m.Failure)
}

// Timeline has the objects of a backup for one line of a tenant's revisions, in the order of their sequence.
type Timeline struct {
	Bases    []Snapshot
	Segments []Segment
}

// Segment has the changes of the revisions from First to Last. Without any, Last is less than First.
type Segment struct {
	Name        string
	First, Last int64
	Events      []Event
}
