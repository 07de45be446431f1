package cluster

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"
)

// settling is how long voters may differ in the same way. A member goes by an entry before it has
// written it, and a node that has lost its disk may still be regaining its vote.
const settling = 30 * time.Second

var raftIDLine = regexp.MustCompile(`(?m)^raft_id=(.*)$`)

// VotersError reports a member whose voters differ from those of its log, or of another member's log.
type VotersError struct{ text string }

func (e *VotersError) Error() string { return e.text }

// CheckVoters compares the voters by which each member of each group goes with those in its files. All
// nodes have to serve. It fails with a VotersError if a difference lasts, and does nothing for etcd.
func (c *Cluster) CheckVoters(ctx context.Context) error {
	if _, isLattice := c.Server.(Lattice); !isLattice {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, Patience+settling)
	defer cancel()
	var last string
	var since time.Time
	for {
		err := c.compareVoters(ctx)
		if err == nil {
			return nil
		}
		if difference, differs := errors.AsType[*VotersError](err); differs && difference.text != last {
			last, since = difference.text, time.Now()
		} else if differs && time.Since(since) > settling {
			return err
		}
		if err := c.Revive(); err != nil {
			return err
		}
		select {
		case <-ctx.Done():
			return fmt.Errorf("the voters can't be compared: %w", err)
		case <-time.After(probePause):
		}
	}
}

func (c *Cluster) compareVoters(ctx context.Context) error {
	running, err := c.raftIDs()
	if err != nil {
		return err
	}
	agreed := map[string][]string{}
	for _, node := range c.Nodes {
		reports, err := node.reportedVoters(ctx)
		if err != nil {
			return fmt.Errorf("%s reports no status: %w", node.Name, err)
		}
		for _, group := range node.groups() {
			stored, err := node.checkVoters(ctx, group, reports[group], running)
			if err != nil {
				return err
			}
			// A member that has purged its log may have stored its wrong voters, too.
			if others, known := agreed[group]; known && !slices.Equal(stored, others) {
				return &VotersError{fmt.Sprintf("in group %s, %s stores the voters %q, and %s stores %q", group, node.Name, stored, c.Nodes[0].Name, others)}
			}
			agreed[group] = stored
		}
	}
	return nil
}

// checkVoters returns the Raft identities of the voters in the node's files, if they are the reported ones.
func (n *Node) checkVoters(ctx context.Context, group string, reported, running []string) ([]string, error) {
	if len(reported) == 0 {
		return nil, fmt.Errorf("%s has not joined group %s", n.Name, group)
	}
	log, err := n.raftLog(ctx, group)
	if err != nil {
		return nil, err
	}
	stored, err := log.Configuration()
	if err != nil {
		return nil, err
	}
	var expected []string
	for _, id := range stored.Voters {
		name, _, _ := strings.Cut(id, "~")
		expected = append(expected, voterName(name, slices.Contains(running, id)))
	}
	if slices.Sort(expected); !slices.Equal(reported, expected) {
		return nil, &VotersError{fmt.Sprintf("in group %s, %s goes by the voters %q, and its entry %d has %q", group, n.Name, reported, stored.Index, expected)}
	}
	return stored.Voters, nil
}

// raftIDs returns the Raft identities under which the nodes run.
func (c *Cluster) raftIDs() ([]string, error) {
	var ids []string
	for _, node := range c.Nodes {
		file := filepath.Join(node.walDir(), "IDENTITY")
		content, err := os.ReadFile(file)
		if err != nil {
			return nil, err
		}
		line := raftIDLine.FindSubmatch(content)
		if line == nil {
			return nil, fmt.Errorf("%s has no raft_id", file)
		}
		ids = append(ids, string(line[1]))
	}
	return ids, nil
}
