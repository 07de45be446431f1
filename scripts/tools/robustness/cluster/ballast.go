package cluster

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"sync"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
)

const (
	// BallastTenant stores the ballast.
	BallastTenant = "ballast"

	ballastValueBytes = 500_000
	ballastWriters    = 4
)

// Ballast is incompressible data that is written once and makes the store large. It has a tenant of
// its own in the default tenant's group, so that no history has to carry it.
type Ballast struct {
	Bytes int64
	// Revision is that of the last write.
	Revision int64

	tenant *Tenant
	hash   uint32
}

// LoadBallast writes the ballast to a cluster that is ready.
func (c *Cluster) LoadBallast(ctx context.Context, bytes int64) (*Ballast, error) {
	ctx, cancel := context.WithTimeout(ctx, Patience)
	defer cancel()
	b := &Ballast{Bytes: bytes, tenant: c.Tenant(BallastTenant)}
	first := c.Nodes[0]
	errs := make([]error, ballastWriters)
	var writers sync.WaitGroup
	for writer := range errs {
		writers.Go(func() {
			for i := int64(writer); i < b.keys() && errs[writer] == nil; i += ballastWriters {
				errs[writer] = b.put(ctx, first, i)
			}
		})
	}
	writers.Wait()
	err := errors.Join(errs...)
	if err == nil {
		b.Revision, err = b.tenant.AwaitReady(ctx)
	}
	if err != nil {
		return nil, fmt.Errorf("the ballast can't be written: %w", err)
	}
	hash, err := b.tenant.Probe(first).HashKV(ctx, first.Endpoint(), b.Revision)
	if err != nil {
		return nil, err
	}
	b.hash = hash.Hash
	return b, nil
}

func (b *Ballast) keys() int64 { return b.Bytes / ballastValueBytes }

// put repeats a write until it is acknowledged, because a busy machine may cause an election.
func (b *Ballast) put(ctx context.Context, node *Node, number int64) error {
	key, value := fmt.Sprint("ballast", number), make([]byte, ballastValueBytes)
	var seed [32]byte
	copy(seed[:], key)
	_, _ = rand.NewChaCha8(seed).Read(value)
	for ; ; time.Sleep(probePause) {
		attempt, cancel := context.WithTimeout(ctx, changeLimit)
		_, err := b.tenant.Probe(node).Put(attempt, key, string(value))
		cancel()
		if err == nil || ctx.Err() != nil {
			return err
		}
		if err := b.tenant.Cluster.Revive(); err != nil {
			return err
		}
	}
}

// Missing returns the number of keys that the node's own store lacks.
func (b *Ballast) Missing(ctx context.Context, node *Node) (int64, error) {
	found, err := b.tenant.Probe(node).Get(ctx, "ballast", clientv3.WithPrefix(), clientv3.WithCountOnly(), clientv3.WithSerializable())
	if err != nil {
		return 0, err
	}
	return b.keys() - found.Count, nil
}

// Verify checks that every node stores the ballast as it was written.
func (b *Ballast) Verify(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, Patience)
	defer cancel()
	for _, node := range b.tenant.Cluster.Nodes {
		missing, err := b.Missing(ctx, node)
		if err != nil {
			return fmt.Errorf("the ballast of %s can't be read: %w", node.Name, err)
		}
		if missing != 0 {
			return fmt.Errorf("%s lacks %d of the ballast's %d keys", node.Name, missing, b.keys())
		}
		hash, err := b.tenant.Probe(node).HashKV(ctx, node.Endpoint(), b.Revision)
		if err != nil {
			return fmt.Errorf("the ballast of %s can't be hashed: %w", node.Name, err)
		}
		if hash.Hash != b.hash {
			return fmt.Errorf("the ballast of %s has the hash %x, and was written with %x", node.Name, hash.Hash, b.hash)
		}
	}
	return nil
}
