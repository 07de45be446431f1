package cluster

import (
	"context"
	"fmt"
	"slices"
	"time"

	"io.lattice/tools/robustness/message"
)

// The Raft groups. Without a control plane, a cluster has the first one, and Divide adds the second.
const (
	FirstGroup  = "g1"
	SecondGroup = "g2"
	ThirdGroup  = "g3"
)

// The numbers of the fields in admin.proto and manifest.proto.
const (
	requestName   = 1
	requestNodes  = 2
	requestTarget = 2

	clusterGroups = 2
	groupName     = 1
	groupReady    = 3
	groupID       = 7

	statusDocument = 3

	documentGroup       = 2
	documentSince       = 9
	documentMoveTo      = 10
	documentMoveEpoch   = 11
	documentMoveFailure = 12
)

// Groups returns the groups between which tenants can move.
func (c *Cluster) Groups() []string {
	if c.plane != nil {
		return []string{FirstGroup, SecondGroup, ThirdGroup}
	}
	return []string{FirstGroup, SecondGroup}
}

// inAllGroups returns the nodes that are members of every group.
func (c *Cluster) inAllGroups() []*Node {
	if c.Relays {
		return c.Nodes[:len(c.Nodes)/2+1]
	}
	return c.Nodes
}

// MayRelay reports whether the node is outside the second group, and so relays that group's calls.
func (n *Node) MayRelay() bool {
	return n.cluster.Relays && !slices.Contains(n.cluster.inAllGroups(), n)
}

// groups returns the groups of which the node is a member.
func (n *Node) groups() []string {
	if n.MayRelay() || n.cluster.plane == nil && !n.cluster.Moves {
		return []string{FirstGroup}
	}
	return n.cluster.Groups()
}

// Divide creates the second group if the cluster needs it for moves and lacks it, and waits until
// that group can take tenants.
func (c *Cluster) Divide(ctx context.Context) error {
	if !c.Moves || c.plane != nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, Patience)
	defer cancel()
	for {
		err := c.createSecondGroup(ctx)
		if err == nil {
			return nil
		}
		if err := c.Revive(); err != nil {
			return err
		}
		select {
		case <-ctx.Done():
			return fmt.Errorf("group %s can't be created within %v: %w", SecondGroup, Patience, err)
		case <-time.After(probePause):
		}
	}
}

// createSecondGroup may be repeated, and succeeds once the group is ready.
func (c *Cluster) createSecondGroup(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, changeLimit)
	defer cancel()
	var names []string
	for _, node := range c.inAllGroups() {
		names = append(names, node.Name)
	}
	admin := c.Nodes[0].probe()
	_, err := message.CallAdmin(ctx, admin, "CreateGroup", message.Texts(requestName, SecondGroup), message.Texts(requestNodes, names...))
	if err != nil {
		return err
	}
	group, err := c.describeGroup(ctx, SecondGroup)
	if err == nil && group.Number(groupReady) == 0 {
		return fmt.Errorf("group %s isn't ready", SecondGroup)
	}
	return err
}

func (c *Cluster) describeGroup(ctx context.Context, name string) (message.Message, error) {
	ctx, cancel := context.WithTimeout(ctx, changeLimit)
	defer cancel()
	described, err := message.CallAdmin(ctx, c.Nodes[0].probe(), "DescribeCluster")
	if err != nil {
		return message.Message{}, err
	}
	groups, err := described.Messages(clusterGroups)
	if err != nil {
		return message.Message{}, err
	}
	for _, group := range groups {
		if group.Text(groupName) == name {
			return group, nil
		}
	}
	return message.Message{}, fmt.Errorf("the cluster has no group %s", name)
}

// groupID returns what tells a group from earlier ones of its name. The control plane's groups have no id.
func (c *Cluster) groupID(ctx context.Context, name string) (string, error) {
	if c.plane != nil {
		return "", nil
	}
	group, err := c.describeGroup(ctx, name)
	return group.Text(groupID), err
}

// Placement is what a tenant's document says about its group and its latest move.
type Placement struct {
	Group string
	// Since is the routing epoch at which the tenant came to the group.
	Since int64
	// MoveTo is the target of a move that hasn't ended, or empty.
	MoveTo string
	// MoveEpoch is the routing epoch of the latest move, and Failure says why that move has failed.
	MoveEpoch int64
	Failure   string
}

// Locate asks a node where the tenant is.
func (t *Tenant) Locate(ctx context.Context, via *Node) (Placement, error) {
	status, err := message.CallAdmin(ctx, via.probe(), "GetTenant", message.Texts(requestName, t.Name))
	if err != nil {
		return Placement{}, err
	}
	document, err := message.Decode(status.Bytes(statusDocument))
	if err != nil {
		return Placement{}, err
	}
	t.inSecondGroup.Store(document.Text(documentGroup) == SecondGroup)
	return Placement{
		Group: document.Text(documentGroup), Since: document.Number(documentSince), MoveTo: document.Text(documentMoveTo),
		MoveEpoch: document.Number(documentMoveEpoch), Failure: document.Text(documentMoveFailure),
	}, nil
}

// StartMove asks a node to move the tenant. The move may start even if the call fails.
func (t *Tenant) StartMove(ctx context.Context, via *Node, group string) error {
	_, err := message.CallAdmin(ctx, via.probe(), "MoveTenant", message.Texts(requestName, t.Name), message.Texts(requestTarget, group))
	return err
}

// CancelMove asks a node to cancel the tenant's move, which fails if it is too late.
func (t *Tenant) CancelMove(ctx context.Context, via *Node) error {
	_, err := message.CallAdmin(ctx, via.probe(), "CancelMove", message.Texts(requestName, t.Name))
	return err
}
