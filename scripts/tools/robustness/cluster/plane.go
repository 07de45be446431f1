package cluster

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"sync"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"
)

const manifestPrefix = "/clustor/v1/"

// controlPlane is an etcd on the clients' side of the wire that keeps the manifest. Every member is
// a replica of every group. It is safe for concurrent use.
type controlPlane struct {
	cluster  *Cluster
	endpoint string
	process  *Process
	client   *clientv3.Client

	mu sync.Mutex
	// listeners tells for each member whether it is a listener.
	listeners map[*Node]bool
	inactive  map[string]bool
	// published has the text of each document as it was last written.
	published map[string]string
}

func startControlPlane(c *Cluster) (*controlPlane, error) {
	p := &controlPlane{
		cluster: c, endpoint: fmt.Sprintf("http://%s:%d", c.Wire.ClientAddress(), clientPort),
		listeners: map[*Node]bool{}, inactive: map[string]bool{}, published: map[string]string{},
	}
	var err error
	if p.client, err = clientv3.New(ClientConfig(p.endpoint)); err != nil {
		return nil, err
	}
	p.process, err = StartProcess([]string{
		c.ControlPlane, "--data-dir=" + filepath.Join(c.dir, "control-plane"), "--unsafe-no-fsync", "--log-level=warn",
		"--listen-client-urls=" + p.endpoint, "--advertise-client-urls=" + p.endpoint,
	}, nil, filepath.Join(c.dir, "control-plane.log"))
	if err != nil {
		return nil, errors.Join(err, p.client.Close())
	}
	ctx, cancel := context.WithTimeout(context.Background(), Patience)
	defer cancel()
	err = p.publish(ctx, func() {
		for _, node := range c.Nodes {
			p.listeners[node] = false
		}
	})
	if err != nil {
		return nil, errors.Join(fmt.Errorf("the control plane takes no manifest: %w", err), p.close())
	}
	return p, nil
}

// publish edits the manifest and writes the changed documents in one transaction. It leaves the others
// alone, because the nodes record moves in them.
func (p *controlPlane) publish(ctx context.Context, edit func()) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	edit()
	var puts []clientv3.Op
	changed := map[string]string{}
	for key, document := range p.documents() {
		text, err := json.Marshal(document)
		if err != nil {
			return err
		}
		if p.published[key] != string(text) {
			// If the transaction fails, nobody knows which text the document has.
			delete(p.published, key)
			changed[key] = string(text)
			puts = append(puts, clientv3.OpPut(manifestPrefix+key, string(text)))
		}
	}
	_, err := p.client.Txn(ctx).Then(puts...).Commit()
	if err == nil {
		maps.Copy(p.published, changed)
	}
	return err
}

func (p *controlPlane) documents() map[string]any {
	type object = map[string]any
	var replicas []object
	for node, listener := range p.listeners {
		role := "VOTER"
		if listener {
			role = "LISTENER"
		}
		replicas = append(replicas, object{"nodeId": node.Name, "raftAddress": node.peerAddress(), "role": role})
	}
	documents := object{}
	for _, t := range p.cluster.Tenants {
		tenant := object{"routingEpoch": 1, "group": t.Group, "active": !p.inactive[t.Name]}
		if p.cluster.listsIdentities() {
			tenant["identities"] = object{"certificates": []string{t.Name}}
		}
		if t.QuotaBytes != 0 {
			tenant["quotas"] = object{"storedBytes": t.QuotaBytes, "requestsPerSecond": t.RequestsPerSecond}
		}
		documents["tenants/"+t.Name] = tenant
		documents["groups/"+t.Group] = object{"replicas": replicas}
	}
	return documents
}

// Add lists the node in the manifest, as a listener if it is to be a learner.
func (p *controlPlane) Add(ctx context.Context, _, node *Node, learner bool) error {
	return p.publish(ctx, func() { p.listeners[node] = learner })
}

// Promote lists the node as a voter, and succeeds if all groups have followed.
func (p *controlPlane) Promote(ctx context.Context, via, node *Node) error {
	if err := p.publish(ctx, func() { p.listeners[node] = false }); err != nil {
		return err
	}
	return p.inAllGroups(ctx, via, func(members []*pb.Member) bool {
		return slices.ContainsFunc(members, func(m *pb.Member) bool { return isAt(m, node) && !m.IsLearner })
	})
}

// Remove drops the node from the manifest, and succeeds if all groups have released it.
func (p *controlPlane) Remove(ctx context.Context, via, node *Node) error {
	if err := p.publish(ctx, func() { delete(p.listeners, node) }); err != nil {
		return err
	}
	return p.inAllGroups(ctx, via, func(members []*pb.Member) bool {
		return !slices.ContainsFunc(members, func(m *pb.Member) bool { return isAt(m, node) })
	})
}

func (p *controlPlane) inAllGroups(ctx context.Context, via *Node, holds func([]*pb.Member) bool) error {
	asked := map[string]bool{}
	for _, t := range p.cluster.Tenants {
		if asked[t.Group] {
			continue
		}
		asked[t.Group] = true
		list, err := t.Probe(via).MemberList(ctx)
		if err != nil {
			return fmt.Errorf("group %s: %w", t.Group, err)
		}
		if !holds(list.Members) {
			return fmt.Errorf("group %s hasn't followed the manifest: its members are %v", t.Group, list.Members)
		}
	}
	return nil
}

func (p *controlPlane) close() error { return errors.Join(p.client.Close(), p.process.Kill()) }

// SetActive grants or withdraws the tenant's access in the manifest. It needs a control plane.
func (t *Tenant) SetActive(ctx context.Context, active bool) error {
	plane := t.Cluster.plane
	return plane.publish(ctx, func() { plane.inactive[t.Name] = !active })
}
