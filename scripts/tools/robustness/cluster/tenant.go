package cluster

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
)

// DefaultTenant is the tenant of clients that name none, and the only one that etcd has.
const DefaultTenant = "default"

// TenantSpec describes a tenant to the servers.
type TenantSpec struct {
	Name string
	// Group is the Raft group that stores the tenant at first.
	Group string
	// QuotaBytes limits what the tenant may store; 0 leaves the server's default.
	QuotaBytes int
	// RequestsPerSecond limits the tenant's rate on each node if it has a quota; 0 is no limit.
	RequestsPerSecond int
}

// Tenant makes and keeps the clients of one tenant. It is safe for concurrent use after Secure.
type Tenant struct {
	TenantSpec
	Cluster *Cluster
	// Secured is true if clients have to log in.
	Secured bool

	// inSecondGroup is what Locate has last found.
	inSecondGroup atomic.Bool

	mu     sync.Mutex
	probes map[*Node]*clientv3.Client
}

// Probe returns the tenant's client of one node.
func (t *Tenant) Probe(node *Node) *clientv3.Client {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.probes[node]
}

// Connect makes a client of some nodes, which logs in as the user if the tenant is secured.
func (t *Tenant) Connect(user string, nodes ...*Node) (*clientv3.Client, error) {
	if !t.Secured {
		return t.Dial(context.Background(), "", nodes)
	}
	for deadline := time.Now().Add(Patience); ; time.Sleep(probePause) {
		client, err := t.Dial(context.Background(), user, nodes)
		if err == nil || time.Now().After(deadline) {
			return client, err
		}
	}
}

// openProbe makes the client that Probe returns, and closes the one before it.
func (t *Tenant) openProbe(node *Node) error {
	probe, err := t.Connect(Root, node)
	if err != nil {
		return err
	}
	err = t.closeProbe(node)
	t.mu.Lock()
	defer t.mu.Unlock()
	t.probes[node] = probe
	return err
}

func (t *Tenant) closeProbe(node *Node) error {
	t.mu.Lock()
	defer t.mu.Unlock()
	probe := t.probes[node]
	if probe == nil {
		return nil
	}
	delete(t.probes, node)
	if err := probe.Close(); !errors.Is(err, context.Canceled) {
		return err
	}
	return nil
}
