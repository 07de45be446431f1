package main

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"

	"io.lattice/tools/robustness/cluster"
)

const (
	liveKeys        = 200
	leaseTTLSeconds = 3
	sessionTenant   = "sessions"
	sessionUser     = "root"
)

var (
	groups = []string{cluster.FirstGroup, cluster.SecondGroup}
	// The large values fill the log's segments.
	valueBytes = []int{100, 500, 4 << 10, 96 << 10}
)

// createTenant creates a tenant whose identity is its name.
func createTenant(ctx context.Context, via *node, name, group string) error {
	return via.administer(ctx, "tenant/create", fmt.Sprintf(`{"name":%[1]q,"request_id":%[1]q,"settings":{"identities":{"certificates":[%[1]q]}},"group":%[2]q}`, name, group), "")
}

// newWriter returns a step that replaces a tenant's oldest key. Its connection and its watch last for the whole run.
func newWriter(ctx context.Context, via *node, group string) (step, error) {
	tenant := "writes-" + group
	if err := createTenant(ctx, via, tenant, group); err != nil {
		return nil, err
	}
	client, err := via.connect(ctx, tenant, "")
	if err != nil {
		return nil, err
	}
	if err := fillKeyCache(ctx, client); err != nil {
		return nil, err
	}
	go func() {
		for ctx.Err() == nil {
			for range client.Watch(ctx, "key/", clientv3.WithPrefix(), clientv3.WithProgressNotify()) {
			}
		}
	}()
	return func(ctx context.Context, number int) error {
		value := make([]byte, valueBytes[number%len(valueBytes)])
		rand.Read(value)
		_, err := client.Txn(ctx).Then(clientv3.OpPut(fmt.Sprint("key/", number), string(value)), clientv3.OpDelete(fmt.Sprint("key/", number-liveKeys))).Commit()
		return err
	}, nil
}

// fillKeyCache writes and deletes many keys. The group's cache of keys would otherwise grow for hours before it reaches its bound.
func fillKeyCache(ctx context.Context, client *clientv3.Client) error {
	const transactions, keysEach = 320, 128
	for number := range transactions {
		var puts []clientv3.Op
		for key := range keysEach {
			puts = append(puts, clientv3.OpPut(fmt.Sprint("filler/", number, "/", key), ""))
		}
		if err := retry(ctx, func(ctx context.Context) error {
			_, err := client.Txn(ctx).Then(puts...).Commit()
			return err
		}); err != nil {
			return err
		}
	}
	return retry(ctx, func(ctx context.Context) error {
		_, err := client.Delete(ctx, "filler/", clientv3.WithPrefix())
		return err
	})
}

// createSessionTenant creates the tenant whose clients log in.
func createSessionTenant(ctx context.Context, via *node) error {
	if err := createTenant(ctx, via, sessionTenant, groups[1]); err != nil {
		return err
	}
	client, err := via.connect(ctx, sessionTenant, "")
	if err != nil {
		return err
	}
	defer client.Close()
	return retry(ctx, func(ctx context.Context) error {
		if _, err := client.UserAdd(ctx, sessionUser, sessionUser); err != nil && !errors.Is(err, rpctypes.ErrUserAlreadyExist) {
			return err
		}
		if _, err := client.UserGrantRole(ctx, sessionUser, "root"); err != nil {
			return err
		}
		_, err := client.AuthEnable(ctx)
		return err
	})
}

// session connects, logs in, and uses a lease and a watch. It abandons its token, its watch and every other lease.
func (l *load) session(ctx context.Context, number int) error {
	client, err := l.via(number).connect(ctx, sessionTenant, sessionUser)
	if err != nil {
		return err
	}
	defer client.Close()
	lease, err := client.Grant(ctx, leaseTTLSeconds)
	if err != nil {
		return err
	}
	key := fmt.Sprint("session/", number)
	put, err := client.Put(ctx, key, "present", clientv3.WithLease(lease.ID))
	if err != nil {
		return err
	}
	if response := <-client.Watch(ctx, key, clientv3.WithRev(put.Header.Revision)); len(response.Events) == 0 {
		return errors.Join(fmt.Errorf("the watch of %s has ended without an event", key), response.Err())
	}
	if _, err := client.Get(ctx, "session/", clientv3.WithPrefix()); err != nil {
		return err
	}
	if number%2 == 0 {
		_, err = client.KeepAliveOnce(ctx, lease.ID)
	} else {
		_, err = client.Revoke(ctx, lease.ID)
	}
	return err
}

// tenantLife creates a tenant, uses it, moves it to the other group, and erases it.
func (l *load) tenantLife(ctx context.Context, number int) error {
	via, name, target := l.via(number), fmt.Sprint("guest-", number), groups[(number+1)%2]
	if err := createTenant(ctx, via, name, groups[number%2]); err != nil {
		return err
	}
	client, err := via.connect(ctx, name, "")
	if err != nil {
		return err
	}
	defer client.Close()
	err = retry(ctx, func(ctx context.Context) error {
		client.Watch(ctx, "key")
		_, err := client.Put(ctx, "key", name)
		return err
	})
	if err != nil {
		return err
	}
	for _, call := range []struct{ route, fields, wanted string }{
		{"tenant/move", fmt.Sprintf(`,"to":%q`, target), ""},
		{"tenant/show", "", `"state":"SERVING"`},
		{"tenant/set", `,"settings":{"active":false}`, ""},
		{"tenant/erase", "", `"done":true`},
	} {
		if err := via.administer(ctx, call.route, fmt.Sprintf(`{"name":%q%s}`, name, call.fields), call.wanted); err != nil {
			return err
		}
	}
	return nil
}

func (l *load) snapshot(ctx context.Context, number int) error {
	client, err := l.via(number).connect(ctx, sessionTenant, sessionUser)
	if err != nil {
		return err
	}
	defer client.Close()
	response, err := client.SnapshotWithVersion(ctx)
	if err != nil {
		return err
	}
	_, err = io.Copy(io.Discard, response.Snapshot)
	return errors.Join(err, response.Snapshot.Close())
}

func (l *load) scrape(ctx context.Context, number int) error {
	_, err := l.via(number).get(ctx, "/metrics")
	return err
}
