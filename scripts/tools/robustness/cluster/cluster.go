// Package cluster runs the servers that are tested, and does to their processes what befalls processes.
package cluster

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"io.lattice/tools/robustness/wire"
)

// Patience is how long anything may take that has to come in the end. On the busiest machine only what hangs takes longer.
// It is set once, before any cluster exists.
var Patience = 10 * time.Minute

const (
	// Ports are the same on all nodes, which have addresses of their own. None is one that the system gives to a connection.
	clientPort  = 25000
	peerPort    = 25001
	metricsPort = 25002
	probeLimit  = 2 * time.Second
	probePause  = 50 * time.Millisecond
	logTailSize = 15
)

// Server is a kind of server.
type Server interface {
	// Name of the product.
	Name() string
	// Prepare writes what a node needs before it starts without data.
	Prepare(node *Node, c *Cluster) error
	// Command runs a node in the foreground.
	Command(node *Node, c *Cluster) (arguments, environment []string)
	// Preloads are the libraries that the nodes' processes are to load before all others, by which disks and clocks misbehave.
	Preloads() []string
	// Upgrades tells whether there is a newer version.
	Upgrades() bool
	// Mixed tells whether every other node has the newer version from the start.
	Mixed() bool
	// Rejoins tells whether a member that has lost its disk comes back without more ado.
	Rejoins() bool
	// SharedStreams tells whether several watches may share a stream.
	SharedStreams() bool
}

// Setup describes a cluster.
type Setup struct {
	Server Server
	// Size is the number of nodes at the start, and Spares the number of nodes that may be added.
	Size, Spares int
	// TenantSpecs begin with the default tenant.
	TenantSpecs []TenantSpec
	// ControlPlane is the etcd program that keeps the manifest; empty for a standalone cluster.
	ControlPlane string
	// Source is the etcd program that tenants follow, or empty. It excludes TLS.
	Source string
	// TLS secures all connections, with certificates on both sides.
	TLS bool
	// SmallHeap gives the nodes a heap of 128 MiB.
	SmallHeap bool
	// LongLog keeps the server's default length of the log, so that nodes mostly catch up from it.
	// Otherwise a node needs a snapshot after a short absence.
	LongLog bool
	// Backup makes the nodes write a continuous backup to BackupDir.
	Backup bool
	// Moves says that tenants move between groups. The members are fixed then.
	Moves bool
	// Relays puts the second group on a bare majority of the nodes. It needs Moves, and no control plane.
	Relays bool
	// AgedLogs says that Age will fill the logs. It needs LongLog and a control plane.
	AgedLogs bool
	// ManyProcessors makes the nodes believe that they have 64 processors.
	ManyProcessors bool
}

// Cluster is a number of nodes. Goroutines that start or stop nodes at the same time, or change their
// disks, have to use Exclusively.
type Cluster struct {
	Setup
	Nodes []*Node
	// Tenants begin with the default tenant.
	Tenants []*Tenant
	Wire    *wire.Wire

	dir string
	// places counts the nodes that the cluster has had.
	places    int
	authority *Authority
	plane     *controlPlane
	mu        sync.Mutex
}

// New prepares a cluster in an empty directory, without starting its nodes.
func New(setup Setup, dir string) (*Cluster, error) {
	places := setup.Size + setup.Spares
	if setup.Source != "" {
		places += sourceSize
	}
	connected, err := wire.New(places)
	if err != nil {
		return nil, err
	}
	c := &Cluster{Setup: setup, Wire: connected, dir: dir}
	return c, c.populate()
}

// populate creates the tenants and the nodes.
func (c *Cluster) populate() (err error) {
	for _, spec := range c.TenantSpecs {
		c.Tenants = append(c.Tenants, &Tenant{TenantSpec: spec, Cluster: c, probes: map[*Node]*clientv3.Client{}})
	}
	if c.TLS {
		if c.authority, err = NewAuthority(c.TenantSpecs); err != nil {
			return err
		}
	}
	for range c.Size {
		if _, err := c.newNode(); err != nil {
			return err
		}
	}
	if c.ControlPlane != "" {
		if c.plane, err = startControlPlane(c); err != nil {
			return err
		}
	}
	for i, node := range c.Nodes {
		node.newer = c.Server.Mixed() && i%2 == 0
		if err := c.Server.Prepare(node, c); err != nil {
			return err
		}
	}
	return nil
}

// Tenant returns the tenant of that name, or nil if the cluster has none.
func (c *Cluster) Tenant(name string) *Tenant {
	for _, t := range c.Tenants {
		if t.Name == name {
			return t
		}
	}
	return nil
}

// Exclusively calls do while no other caller changes the nodes' processes or disks.
func (c *Cluster) Exclusively(do func() error) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	return do()
}

// Start runs a member's process, if it doesn't run. It fails with an EndedError if the process before
// has ended by itself without an excuse.
func (c *Cluster) Start(node *Node) error {
	if node.removed || node.process.Running() {
		return nil
	}
	if err := node.surprise(); err != nil {
		return err
	}
	arguments, environment := c.Server.Command(node, c)
	if libraries := c.Server.Preloads(); len(libraries) > 0 {
		environment = append(environment, "LD_PRELOAD="+strings.Join(libraries, " "))
		environment = append(append(environment, node.Disk.Environment()...), node.Clock.environment()...)
	}
	err := c.Wire.Run(node.Place, func() (err error) {
		node.process, err = StartProcess(arguments, environment, node.Log())
		return err
	})
	if err != nil {
		return fmt.Errorf("%s can't be started: %w", node.Name, err)
	}
	return nil
}

// Excuse lets the node end by itself until the cluster is ready again, because of what is about to befall it.
func (c *Cluster) Excuse(node *Node) { node.excused = true }

// Kill sends SIGKILL and waits for the process' end. It fails with an EndedError if the process has
// already ended by itself without an excuse.
func (c *Cluster) Kill(node *Node) error {
	return errors.Join(node.process.Kill(), node.surprise())
}

// Pause stops the node's process, which keeps its connections.
func (c *Cluster) Pause(node *Node) { node.process.Signal(syscall.SIGSTOP) }

// Resume lets a paused process go on.
func (c *Cluster) Resume(node *Node) { node.process.Signal(syscall.SIGCONT) }

// Leader is the node that calls itself leader in the highest term of those that answer, a majority at least; nil if none does.
// The answers are about the default tenant's group.
func (c *Cluster) Leader(ctx context.Context) *Node {
	ctx, cancel := context.WithTimeout(ctx, probeLimit)
	defer cancel()
	type answer struct {
		node   *Node
		status *clientv3.StatusResponse
		err    error
	}
	answers := make(chan answer, len(c.Nodes))
	for _, node := range c.Nodes {
		go func() {
			status, err := node.probe().Status(ctx, node.Endpoint())
			answers <- answer{node, status, err}
		}()
	}
	var leader *Node
	var term uint64
	answered := 0
	for range c.Nodes {
		a := <-answers
		if a.err != nil {
			continue
		}
		answered++
		relayed := a.node.MayRelay() && c.Tenants[0].inSecondGroup.Load()
		if !relayed && a.status.Leader == a.status.Header.MemberId && a.status.RaftTerm > term {
			leader, term = a.node, a.status.RaftTerm
		}
		if leader != nil && answered > len(c.Nodes)/2 {
			// Those that are down would take the whole time.
			break
		}
	}
	return leader
}

// Keep copies what the nodes have stored to where it outlives them. It is for the end.
func (c *Cluster) Keep() error {
	var errs []error
	for _, node := range c.Nodes {
		errs = append(errs, node.process.Kill(), node.Disk.Keep(filepath.Join(node.Dir, "kept")))
	}
	return errors.Join(errs...)
}

// Close kills all nodes, and removes the wire.
func (c *Cluster) Close() error {
	defer c.Wire.Close()
	return c.Release()
}

// Release kills all nodes.
func (c *Cluster) Release() error {
	var errs []error
	for _, node := range c.Nodes {
		errs = append(errs, c.release(node))
	}
	if c.plane != nil {
		errs = append(errs, c.plane.close())
	}
	return errors.Join(errs...)
}
