package cluster

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"

	clientv3 "go.etcd.io/etcd/client/v3"

	"io.lattice/tools/robustness/disk"
)

// outOfMemory is the exit status of a Java runtime whose heap is full.
const outOfMemory = 3

// Node is a member with its process.
type Node struct {
	Name string
	// Place on the wire.
	Place int
	Host  string
	// Dir has what is kept of the node; its data are on Disk.
	Dir   string
	Disk  *disk.Disk
	Clock *Clock

	cluster *Cluster
	// process is nil until the node's first start.
	process *Process
	// excused nodes may end by themselves until the cluster is ready again, and leaving ones at any time.
	excused bool
	leaving bool
	// removed nodes aren't members, and joining ones have become members later than others.
	removed bool
	joining bool
	// newer nodes run the next version.
	newer bool
}

// newNode sets up a node at the next free place of the wire, and appends it to Nodes.
func (c *Cluster) newNode() (n *Node, err error) {
	name := fmt.Sprintf("n%d", c.places+1)
	n = &Node{Name: name, Place: c.places, Host: c.Wire.Address(c.places), Dir: filepath.Join(c.dir, name), cluster: c}
	c.places++
	if err = os.MkdirAll(n.Dir, 0o755); err != nil {
		return nil, err
	}
	if n.Disk, err = disk.New(n.Dir); err != nil {
		return nil, err
	}
	c.Nodes = append(c.Nodes, n)
	if n.Clock, err = newClock(n.Dir); err != nil {
		return nil, err
	}
	if c.authority != nil {
		err = c.authority.Equip(n.Dir, n.Name, n.Host)
	}
	for _, t := range c.Tenants {
		err = errors.Join(err, t.openProbe(n))
	}
	return n, err
}

// release ends what newNode and Start have set up. The node's log stays.
func (c *Cluster) release(node *Node) error {
	errs := []error{node.process.Kill()}
	for _, t := range c.Tenants {
		errs = append(errs, t.closeProbe(node))
	}
	return errors.Join(append(errs, node.Disk.Close())...)
}

// Address is the host and port at which clients reach the node.
func (n *Node) Address() string { return fmt.Sprintf("%s:%d", n.Host, clientPort) }

// Endpoint is the URL at which clients reach the node.
func (n *Node) Endpoint() string { return n.scheme() + n.Address() }

func (n *Node) peerAddress() string { return fmt.Sprintf("%s:%d", n.Host, peerPort) }

func (n *Node) peerURL() string { return n.scheme() + n.peerAddress() }

func (n *Node) scheme() string {
	if n.cluster.TLS {
		return "https://"
	}
	return "http://"
}

// Log is the file with what the node's processes print.
func (n *Node) Log() string { return filepath.Join(n.Dir, "log") }

// probe returns the default tenant's client of the node.
func (n *Node) probe() *clientv3.Client { return n.cluster.Tenants[0].Probe(n) }

// EndedError reports a node whose process has ended by itself without a reason.
type EndedError struct{ Node, How, Log string }

func (e *EndedError) Error() string {
	return fmt.Sprintf("%s ended by itself, %s:\n%s", e.Node, e.How, e.Log)
}

// surprise returns an EndedError if the node's process has ended by itself and had no reason to.
// No fault excuses a full heap.
func (n *Node) surprise() error {
	state := n.process.endedByItself()
	if state == nil || (n.excused || n.leaving || n.removed) && state.ExitCode() != outOfMemory {
		return nil
	}
	return &EndedError{n.Name, state.String(), tail(n.Log(), logTailSize)}
}
