package cluster

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
)

const changeLimit = 10 * time.Second

// Lose kills a node and empties its disk. It is for one node at a time: what the others have must be enough.
func (c *Cluster) Lose(node *Node) error {
	return errors.Join(c.Kill(node), node.Disk.Wipe())
}

// Remove asks another node to take a member out, and loses the member. It comes back by Recover.
func (c *Cluster) Remove(ctx context.Context, node *Node) error {
	node.removed = true
	for _, other := range c.Nodes {
		if other != node && other.process.Running() {
			// If that fails now, it is done before the node comes back.
			_ = other.takeOut(ctx, node)
			break
		}
	}
	return c.Lose(node)
}

// Return adds a member that was removed, if the others can do that now. Else Recover does it.
func (c *Cluster) Return(ctx context.Context, node *Node) error {
	for _, other := range c.Nodes {
		if other == node || other.removed || !other.process.Running() {
			continue
		}
		if c.replace(ctx, other, node) != nil {
			return nil
		}
		return c.Admit(node)
	}
	return nil
}

// replace has another node take a member out, if it still is one, and in as a new one.
func (c *Cluster) replace(ctx context.Context, other, node *Node) error {
	if err := other.takeOut(ctx, node); err != nil {
		return err
	}
	if err := other.takeIn(ctx, node); err != nil {
		return err
	}
	return c.allKnow(ctx, node)
}

// Admit starts a node that was added to the members.
func (c *Cluster) Admit(node *Node) error {
	if !slices.ContainsFunc(c.Nodes, func(other *Node) bool { return other != node && !other.newer }) {
		// The cluster may have been upgraded without this node.
		node.newer = true
	}
	node.removed, node.joining, node.process = false, true, nil
	if err := c.Server.Prepare(node, c); err != nil {
		return err
	}
	return c.Start(node)
}

// takeOut asks this node to remove another one, if that is a member.
func (n *Node) takeOut(ctx context.Context, other *Node) error {
	ctx, cancel := context.WithTimeout(ctx, changeLimit)
	defer cancel()
	members, err := n.probe().MemberList(ctx)
	if err != nil {
		return err
	}
	for _, member := range members.Members {
		if isAt(member, other) {
			if _, err := n.probe().MemberRemove(ctx, member.ID); err != nil {
				return err
			}
		}
	}
	return nil
}

func isAt(member *pb.Member, node *Node) bool {
	return len(member.PeerURLs) == 1 && member.PeerURLs[0] == node.peerURL()
}

// rejoin adds a node that was removed, as a member without data.
func (c *Cluster) rejoin(ctx context.Context, node *Node) error {
	ctx, cancel := context.WithTimeout(ctx, Patience)
	defer cancel()
	for place := 0; ; place++ {
		other := c.Nodes[place%len(c.Nodes)]
		if other == node {
			continue
		}
		if err := c.Revive(); err != nil {
			return err
		}
		err := c.replace(ctx, other, node)
		if err == nil {
			break
		}
		select {
		case <-ctx.Done():
			return fmt.Errorf("%s can't be added again within %v: %w", node.Name, Patience, err)
		case <-time.After(probePause):
		}
	}
	return c.Admit(node)
}

// allKnow lets each of the others learn of a new member: etcd's takes its id from any of them, who may still know a former one.
func (c *Cluster) allKnow(ctx context.Context, member *Node) error {
	ctx, cancel := context.WithTimeout(ctx, changeLimit)
	defer cancel()
	for _, other := range c.Nodes {
		if other != member {
			if _, err := other.probe().MemberList(ctx); err != nil {
				return err
			}
		}
	}
	return nil
}

func (n *Node) takeIn(ctx context.Context, other *Node) error {
	ctx, cancel := context.WithTimeout(ctx, changeLimit)
	defer cancel()
	_, err := n.probe().MemberAdd(ctx, []string{other.peerURL()})
	return err
}
