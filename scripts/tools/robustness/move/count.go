package move

import (
	"fmt"
	"slices"
	"strings"

	"io.lattice/tools/robustness/cluster"
)

// cancelled is the failure of a move that was cancelled.
const cancelled = "it was cancelled"

// excuses are parts of the failures that a fault or a busy machine can cause.
var excuses = []string{"were not copied within", "accepted no data for"}

// Count has the outcomes of moves.
type Count struct {
	// Completed moves have succeeded, and Early ones among them were requested before the faults had ended.
	Completed, Early  int
	Cancelled, Failed int
	// Refused requests have started no move.
	Refused int
}

// Add adds the outcomes of other moves.
func (c *Count) Add(other Count) {
	c.Completed += other.Completed
	c.Early += other.Early
	c.Cancelled += other.Cancelled
	c.Failed += other.Failed
	c.Refused += other.Refused
}

func (c Count) String() string {
	return fmt.Sprintf("%d completed (%d begun before the faults ended), %d cancelled, %d failed, %d requests without effect",
		c.Completed, c.Early, c.Cancelled, c.Failed, c.Refused)
}

// record counts a move that has ended. It fails with a FailedError if no fault explains the outcome.
func (c *Count) record(ended cluster.Placement, early bool) error {
	switch {
	case ended.Since == ended.MoveEpoch && ended.Failure == "":
		c.Completed++
		if early {
			c.Early++
		}
	case ended.Since < ended.MoveEpoch && ended.Failure == cancelled:
		c.Cancelled++
	case ended.Since < ended.MoveEpoch && slices.ContainsFunc(excuses, func(part string) bool { return strings.Contains(ended.Failure, part) }):
		c.Failed++
	default:
		c.Failed++
		return &FailedError{ended}
	}
	return nil
}

// FailedError reports a move whose outcome no fault explains, such as a copy that differs from the original.
type FailedError struct{ Ended cluster.Placement }

func (e *FailedError) Error() string { return fmt.Sprintf("a move has ended with %+v", e.Ended) }

// StuckError reports a tenant that can't be moved although the faults have ended.
type StuckError struct {
	Seen cluster.Placement
	// Obstacle is the last reason why a call or a move has failed, or nil.
	Obstacle error
}

func (e *StuckError) Error() string {
	return fmt.Sprintf("no move has succeeded in time; it was last seen with %+v, and the last obstacle was: %v", e.Seen, e.Obstacle)
}
