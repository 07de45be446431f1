// The operations of etcd's Go client.

package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"sync"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"
	"google.golang.org/grpc/metadata"
)

const (
	largeKey  = "large"
	loginName = "login"
	leaseTTL  = 10
)

var smallValue, largeValue = noise(1000), noise(1_000_000)

// The snapshot comes first, before the others have added their history.
var grpcOperations = []operation{
	{"snapshot of 11 MB", snapshot},
	{"get", do(clientv3.OpGet(numbered(listPrefix, 1)))},
	{"serializable get", do(clientv3.OpGet(numbered(listPrefix, 1), clientv3.WithSerializable()))},
	{"get of 1 MB", do(clientv3.OpGet(largeKey))},
	{"range of 100 keys", do(clientv3.OpGet(listPrefix+"001", clientv3.WithPrefix()))},
	{"range of 10,000 keys", do(clientv3.OpGet(listPrefix, clientv3.WithPrefix()))},
	{"count of 10,000 keys", do(clientv3.OpGet(listPrefix, clientv3.WithPrefix(), clientv3.WithCountOnly()))},
	{"put", do(clientv3.OpPut("small", smallValue))},
	{"put of 1 MB", do(clientv3.OpPut(largeKey, largeValue))},
	{"guarded transaction", do(clientv3.OpTxn([]clientv3.Cmp{clientv3.Compare(clientv3.ModRevision("small"), ">", -1)},
		[]clientv3.Op{clientv3.OpPut("small", smallValue)}, []clientv3.Op{clientv3.OpGet("small")}))},
	{"transaction of 100 puts", do(clientv3.OpTxn(nil, puts("txn/", 0, txnPutsMax, smallValue), nil))},
	{"deletion of 1 key", deletion(1)},
	{"deletion of 1,000 keys", deletion(1000)},
	{"lease grant", grant},
	{"lease renewal", withLease(renew)},
	{"lease's time to live", withLease(func(ctx context.Context, client *clientv3.Client, id clientv3.LeaseID, timed timer) error {
		return timed(func() error { _, err := client.TimeToLive(ctx, id); return err })
	})},
	{"lease revocation", withLease(func(ctx context.Context, client *clientv3.Client, id clientv3.LeaseID, timed timer) error {
		return timed(func() error { _, err := client.Revoke(ctx, id); return err })
	})},
	{"lock and unlock", withSession(func(ctx context.Context, session *concurrency.Session) error {
		mutex := concurrency.NewMutex(session, "lock")
		return errors.Join(mutex.Lock(ctx), mutex.Unlock(ctx))
	})},
	{"campaign and resignation", withSession(func(ctx context.Context, session *concurrency.Session) error {
		election := concurrency.NewElection(session, "election")
		return errors.Join(election.Campaign(ctx, "value"), election.Resign(ctx))
	})},
	{"creating a watch", createWatch},
	{"put and its event for 1 watcher", event(1, 1)},
	{"put and its event for 1,000 watchers", event(10, 100)},
	{loginName, func(ctx context.Context, _ *cluster, m *member, timed timer) error {
		return timed(func() error { _, err := m.client.Authenticate(ctx, plainUser, plainUser); return err })
	}},
	{"member add, of a learner", addLearner},
}

func do(op clientv3.Op) func(context.Context, *cluster, *member, timer) error {
	return func(ctx context.Context, _ *cluster, m *member, timed timer) error {
		return timed(func() error { _, err := m.client.Do(ctx, op); return err })
	}
}

func deletion(keys int) func(context.Context, *cluster, *member, timer) error {
	return func(ctx context.Context, c *cluster, m *member, timed timer) error {
		return errors.Join(fill(ctx, m.client, "deleted/", keys), do(clientv3.OpDelete("deleted/", clientv3.WithPrefix()))(ctx, c, m, timed))
	}
}

func grant(ctx context.Context, _ *cluster, m *member, timed timer) error {
	var lease *clientv3.LeaseGrantResponse
	if err := timed(func() (err error) { lease, err = m.client.Grant(ctx, leaseTTL); return }); err != nil {
		return err
	}
	_, err := m.client.Revoke(ctx, lease.ID)
	return err
}

func withLease(use func(context.Context, *clientv3.Client, clientv3.LeaseID, timer) error) func(context.Context, *cluster, *member, timer) error {
	return func(ctx context.Context, _ *cluster, m *member, timed timer) error {
		lease, err := m.client.Grant(ctx, leaseTTL)
		if err != nil {
			return err
		}
		return use(ctx, m.client, lease.ID, timed)
	}
}

// renew times the second renewal on a stream, as clients keep theirs open.
func renew(ctx context.Context, client *clientv3.Client, id clientv3.LeaseID, timed timer) error {
	stream, err := pb.NewLeaseClient(client.ActiveConnection()).LeaseKeepAlive(ctx)
	if err != nil {
		return err
	}
	once := func() error {
		if err := stream.Send(&pb.LeaseKeepAliveRequest{ID: int64(id)}); err != nil {
			return err
		}
		_, err := stream.Recv()
		return err
	}
	return errors.Join(once(), timed(once))
}

func withSession(use func(context.Context, *concurrency.Session) error) func(context.Context, *cluster, *member, timer) error {
	return func(ctx context.Context, _ *cluster, m *member, timed timer) error {
		session, err := concurrency.NewSession(m.client, concurrency.WithTTL(leaseTTL), concurrency.WithContext(ctx))
		if err != nil {
			return err
		}
		return errors.Join(timed(func() error { return use(ctx, session) }), session.Close())
	}
}

func awaitResponse(responses clientv3.WatchChan) error {
	response, open := <-responses
	if !open {
		return errors.New("a watch has ended")
	}
	return response.Err()
}

// createWatch times the second watch on a stream, because the client logs in again for each new stream.
func createWatch(ctx context.Context, _ *cluster, m *member, timed timer) error {
	create := func() error { return awaitResponse(m.client.Watch(ctx, "watched", clientv3.WithCreatedNotify())) }
	return errors.Join(create(), timed(create))
}

// event times a put until all watchers on its member have its event.
func event(streams, each int) func(context.Context, *cluster, *member, timer) error {
	return func(ctx context.Context, _ *cluster, m *member, timed timer) error {
		watchers := make([]clientv3.WatchChan, streams*each)
		var created sync.WaitGroup
		for s := range streams {
			// The client opens a stream for each set of metadata.
			stream := metadata.AppendToOutgoingContext(ctx, "stream", fmt.Sprint(s))
			created.Go(func() {
				for i := range each {
					watchers[s*each+i] = m.client.Watch(stream, "watched")
				}
			})
		}
		created.Wait()
		once := func() error {
			_, err := m.client.Put(ctx, "watched", "value")
			for _, watcher := range watchers {
				err = errors.Join(err, awaitResponse(watcher))
			}
			return err
		}
		return errors.Join(once(), timed(once))
	}
}

func snapshot(ctx context.Context, _ *cluster, m *member, timed timer) error {
	return timed(func() error {
		response, err := m.root.SnapshotWithVersion(ctx)
		if err != nil {
			return err
		}
		_, err = io.Copy(io.Discard, response.Snapshot)
		return errors.Join(err, response.Snapshot.Close())
	})
}

// addLearner names the ports of a further member, which is never started.
func addLearner(ctx context.Context, c *cluster, m *member, timed timer) error {
	// A member's id follows from its URL and the second, and etcd refuses the id of a removed member.
	time.Sleep(time.Until(time.Now().Truncate(time.Second).Add(time.Second)))
	var added *clientv3.MemberAddResponse
	err := timed(func() (err error) {
		added, err = m.root.MemberAddAsLearner(ctx, []string{c.url(len(c.members), linkPort)})
		return
	})
	if err == nil {
		// A member of etcd may not know the learner yet, and the next one may still know it.
		insist(ctx, func(ctx context.Context) error { _, err := m.root.MemberRemove(ctx, added.Member.ID); return err })
		for _, other := range c.members {
			_, listErr := other.root.MemberList(ctx)
			err = errors.Join(err, listErr)
		}
	}
	return err
}
