package cluster

import (
	"context"
	"errors"
	"slices"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
)

// Roster changes the members as an operator does, through the node via. Each method makes one
// attempt, may be repeated, and succeeds when the change is complete, whichever attempt made it.
type Roster interface {
	Add(ctx context.Context, via, node *Node, learner bool) error
	Promote(ctx context.Context, via, node *Node) error
	Remove(ctx context.Context, via, node *Node) error
}

// Roster returns the control plane if there is one, and else etcd's member API.
func (c *Cluster) Roster() Roster {
	if c.plane != nil {
		return c.plane
	}
	return &memberAPI{ids: map[*Node]uint64{}}
}

// memberAPI is the Roster of `etcdctl member`. Only one goroutine may use it.
type memberAPI struct{ ids map[*Node]uint64 }

func (m *memberAPI) Add(ctx context.Context, via, node *Node, learner bool) error {
	add := via.probe().MemberAdd
	if learner {
		add = via.probe().MemberAddAsLearner
	}
	if _, err := m.id(ctx, via, node); err == nil {
		return nil
	}
	_, err := add(ctx, []string{node.peerURL()})
	return err
}

func (m *memberAPI) Promote(ctx context.Context, via, node *Node) error {
	id, err := m.id(ctx, via, node)
	if err != nil {
		return err
	}
	if _, err = via.probe().MemberPromote(ctx, id); errors.Is(err, rpctypes.ErrMemberNotLearner) {
		return nil
	}
	return err
}

func (m *memberAPI) Remove(ctx context.Context, via, node *Node) error {
	id, err := m.id(ctx, via, node)
	if err != nil {
		return err
	}
	if _, err = via.probe().MemberRemove(ctx, id); errors.Is(err, rpctypes.ErrMemberNotFound) {
		return nil
	}
	return err
}

// id returns the node's member id, which it remembers for the time after the node's removal.
func (m *memberAPI) id(ctx context.Context, via, node *Node) (uint64, error) {
	if id, known := m.ids[node]; known {
		return id, nil
	}
	list, err := via.probe().MemberList(ctx)
	if err != nil {
		return 0, err
	}
	for _, member := range list.Members {
		if isAt(member, node) {
			m.ids[node] = member.ID
			return member.ID, nil
		}
	}
	return 0, errors.New(via.Name + " doesn't list " + node.Name + " as a member")
}

// Provide sets up a further node, which doesn't start before Admit. No other goroutine may use the
// cluster meanwhile.
func (c *Cluster) Provide() (*Node, error) {
	node, err := c.newNode()
	if err != nil {
		return nil, err
	}
	node.removed = true
	return node, nil
}

// Dismiss lets a node end by itself from now on, because it is about to be removed.
func (c *Cluster) Dismiss(node *Node) { node.leaving = true }

// Retire kills a node that was removed and empties its disk. It never starts again.
func (c *Cluster) Retire(node *Node) error {
	node.removed = true
	return c.Lose(node)
}

// Forget drops a retired node from Nodes. No other goroutine may use the cluster meanwhile.
func (c *Cluster) Forget(node *Node) error {
	c.Nodes = slices.DeleteFunc(slices.Clone(c.Nodes), func(other *Node) bool { return other == node })
	return c.release(node)
}
