package cluster

import (
	"context"
	"errors"
	"fmt"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
)

// The users of a secured tenant. Each one's password is the name, and so is the role.
const (
	// Root may do everything.
	Root = "root"
	// Worker may use all keys.
	Worker = "worker"
	// Guest may use what is granted to its role.
	Guest = "guest"
)

// Secure makes the users, and demands from now on that clients say who they are.
func (t *Tenant) Secure(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, Patience)
	defer cancel()
	admin := t.Probe(t.Cluster.Nodes[0])
	for _, user := range []string{Root, Worker, Guest} {
		_, userErr := admin.UserAdd(ctx, user, user)
		_, roleErr := admin.RoleAdd(ctx, user)
		_, grantErr := admin.UserGrantRole(ctx, user, user)
		if err := errors.Join(userErr, roleErr, grantErr); err != nil {
			return fmt.Errorf("user %s can't be made: %w", user, err)
		}
	}
	if _, err := admin.RoleGrantPermission(ctx, Worker, "\x00", "\x00", clientv3.PermissionType(clientv3.PermReadWrite)); err != nil {
		return err
	}
	if _, err := admin.AuthEnable(ctx); err != nil {
		return err
	}
	t.Secured = true
	for _, node := range t.Cluster.Nodes {
		if err := t.openProbe(node); err != nil {
			return err
		}
	}
	return nil
}

// Permit lets the guest use some keys, or forbids it. Both may be so already.
func (t *Tenant) Permit(ctx context.Context, node *Node, allowed bool, from, end string) error {
	var err error
	if allowed {
		_, err = t.Probe(node).RoleGrantPermission(ctx, Guest, from, end, clientv3.PermissionType(clientv3.PermReadWrite))
	} else if _, err = t.Probe(node).RoleRevokePermission(ctx, Guest, from, end); errors.Is(err, rpctypes.ErrPermissionNotGranted) {
		return nil
	}
	return err
}
