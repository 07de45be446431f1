package cluster

import (
	"errors"
	"slices"
)

// Change kills nodes, and starts them with the next version. If the first one has that, it alone goes back to the version before, unless
// all members of a group have the next one: that group is upgraded then, for good.
func (c *Cluster) Change(nodes []*Node) error {
	upgraded := !slices.ContainsFunc(c.inAllGroups(), func(node *Node) bool { return !node.newer })
	back := nodes[0].newer && !upgraded
	if back {
		nodes = nodes[:1]
	}
	var errs []error
	for _, node := range nodes {
		errs = append(errs, c.Kill(node))
		node.newer = !back
		errs = append(errs, c.Start(node))
	}
	return errors.Join(errs...)
}
