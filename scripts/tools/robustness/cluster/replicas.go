package cluster

import (
	"context"
	"fmt"
	"slices"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"io.lattice/tools/robustness/history"
)

// sameTime is how long a lease that ends, or a right that changes, may take to reach all nodes.
const sameTime = 30 * time.Second

// ReadAll has every node's content at a revision that all nodes have, after the same compaction. Leases may end meanwhile: it waits until
// all nodes have the same, but not forever.
func (t *Tenant) ReadAll(ctx context.Context, revision int64) ([]history.Content, error) {
	for began := time.Now(); ; time.Sleep(probePause) {
		contents := make([]history.Content, len(t.Cluster.Nodes))
		compacted, same := true, true
		for i, node := range t.Cluster.Nodes {
			contents[i].Node = node.Name
			if err := read(ctx, t.Probe(node), revision, &contents[i]); err != nil {
				return nil, fmt.Errorf("%s can't be read at revision %d: %w", node.Name, revision, err)
			}
			compacted = compacted && contents[i].Compacted == contents[0].Compacted
			same = same && slices.Equal(contents[i].Leases, contents[0].Leases) && slices.Equal(contents[i].Rights, contents[0].Rights)
		}
		if compacted && (same || time.Since(began) > sameTime) {
			return contents, nil
		}
		if time.Since(began) > Patience {
			return nil, fmt.Errorf("within %v, not all nodes have compacted the same", Patience)
		}
	}
}

func read(ctx context.Context, client *clientv3.Client, revision int64, content *history.Content) error {
	ctx, cancel := context.WithTimeout(ctx, Patience)
	defer cancel()
	all, err := client.Get(ctx, "\x00", clientv3.WithFromKey(), clientv3.WithRev(revision), clientv3.WithSerializable())
	if err != nil {
		return err
	}
	for _, kv := range all.Kvs {
		content.KVs = append(content.KVs, history.FromEtcd(kv))
	}
	hash, err := client.HashKV(ctx, client.Endpoints()[0], revision)
	if err != nil {
		return err
	}
	content.Hash, content.Compacted = hash.Hash, hash.CompactRevision
	leases, err := client.Leases(ctx)
	if err != nil {
		return err
	}
	for _, lease := range leases.Leases {
		content.Leases = append(content.Leases, int64(lease.ID))
	}
	slices.Sort(content.Leases)
	content.Rights, err = rights(ctx, client)
	return err
}

func rights(ctx context.Context, client *clientv3.Client) ([]string, error) {
	users, err := client.UserList(ctx)
	if err != nil {
		return nil, err
	}
	status, err := client.AuthStatus(ctx)
	if err != nil {
		return nil, err
	}
	rights := []string{fmt.Sprint("revision ", status.AuthRevision)}
	for _, name := range users.Users {
		user, err := client.UserGet(ctx, name)
		if err != nil {
			return nil, err
		}
		rights = append(rights, fmt.Sprintf("user %s has %v", name, user.Roles))
	}
	roles, err := client.RoleList(ctx)
	if err != nil {
		return nil, err
	}
	for _, name := range roles.Roles {
		role, err := client.RoleGet(ctx, name)
		if err != nil {
			return nil, err
		}
		rights = append(rights, fmt.Sprintf("role %s allows %v", name, role.Perm))
	}
	return rights, nil
}
