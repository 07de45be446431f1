package rogue

import (
	"context"
	"math/rand/v2"
	"strings"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/server/v3/etcdserver/api/v3election/v3electionpb"
	"go.etcd.io/etcd/server/v3/etcdserver/api/v3lock/v3lockpb"
	"google.golang.org/grpc"

	"io.lattice/tools/robustness/cluster"
)

// This file has the abuses that use up a node's memory or time through valid gRPC calls.

// leaseSeconds lets the leases of one round expire all at once in a later round.
const leaseSeconds = 40

// sendWrites keeps more small writes in flight than a node with a small heap accepts.
func sendWrites(ctx context.Context, s *session) error {
	return flood(ctx, 10_000, func() error {
		_, err := s.Delete(ctx, junkPrefix+"absent")
		return err
	})
}

// sendScans keeps many reads in flight that are costly and have small responses.
func sendScans(ctx context.Context, s *session) error {
	maintenance := pb.NewMaintenanceClient(s.ActiveConnection())
	return flood(ctx, 1000, func() (err error) {
		if rand.IntN(2) == 0 {
			_, err = maintenance.HashKV(ctx, &pb.HashKVRequest{})
		} else {
			_, err = s.Get(ctx, shortPrefix, clientv3.WithPrefix(), clientv3.WithLimit(1), clientv3.WithSort(clientv3.SortByValue, clientv3.SortDescend))
		}
		return err
	})
}

func grantLeases(ctx context.Context, s *session) error {
	return flood(ctx, 500, func() error {
		_, err := s.Grant(ctx, leaseSeconds)
		return err
	})
}

// ignoreKeepalives renews a lease as fast as the node reads, and reads no response.
func ignoreKeepalives(ctx context.Context, s *session) error {
	lease, err := s.Grant(ctx, leaseSeconds)
	if err != nil {
		return err
	}
	stream, err := pb.NewLeaseClient(s.ActiveConnection()).LeaseKeepAlive(ctx)
	for err == nil {
		err = stream.Send(&pb.LeaseKeepAliveRequest{ID: int64(lease.ID)})
	}
	return err
}

func (s *session) openWatch(ctx context.Context) (pb.Watch_WatchClient, error) {
	return pb.NewWatchClient(s.ActiveConnection()).Watch(ctx)
}

func watchPrefix(prefix string, revision int64) *pb.WatchRequest {
	return &pb.WatchRequest{RequestUnion: &pb.WatchRequest_CreateRequest{CreateRequest: &pb.WatchCreateRequest{
		Key: []byte(prefix), RangeEnd: []byte(clientv3.GetPrefixRangeEnd(prefix)), StartRevision: revision, PrevKv: true,
	}}}
}

// createWatchers creates watchers of long keys on one stream without end.
func createWatchers(ctx context.Context, s *session) error {
	stream, err := s.openWatch(ctx)
	if err != nil {
		return err
	}
	go func() {
		for stream.RecvMsg(&pb.WatchResponse{}) == nil {
		}
	}()
	for err == nil {
		err = stream.Send(watchPrefix(strings.Repeat(uniqueName(), 64), 0))
	}
	return err
}

// openStreams opens watch streams with one watcher each.
func openStreams(ctx context.Context, s *session) error {
	return hoard(ctx, 20_000, func() error {
		stream, err := s.openWatch(ctx)
		if err != nil {
			return err
		}
		return stream.Send(watchPrefix(uniqueName(), 0))
	})
}

// ignoreEvents writes large values, and watches them on many streams that it doesn't read.
func ignoreEvents(ctx context.Context, s *session) error {
	const key = junkPrefix + "event"
	value := strings.Repeat("x", largeLength)
	first, err := s.Put(ctx, key, value)
	if err != nil {
		return err
	}
	go func() {
		for ; ctx.Err() == nil; rest(ctx, 10*refusedPause) {
			_, _ = s.Put(ctx, key, value)
		}
	}()
	return hoard(ctx, 500, func() error {
		stream, err := s.openWatch(ctx)
		if err != nil {
			return err
		}
		return stream.Send(watchPrefix(key, first.Header.Revision))
	})
}

// sendOnly starts a call and never reads its response.
func (s *session) sendOnly(ctx context.Context, method string, request any) error {
	stream, err := s.ActiveConnection().NewStream(ctx, &grpc.StreamDesc{ServerStreams: true}, method)
	if err != nil {
		return err
	}
	return stream.SendMsg(request)
}

func ignoreRanges(ctx context.Context, s *session) error {
	all := &pb.RangeRequest{Key: []byte{0}, RangeEnd: []byte{0}, Serializable: true}
	return hoard(ctx, 500, func() error { return s.sendOnly(ctx, pb.KV_Range_FullMethodName, all) })
}

func ignoreSnapshots(ctx context.Context, s *session) error {
	return hoard(ctx, 200, func() error { return s.sendOnly(ctx, pb.Maintenance_Snapshot_FullMethodName, &pb.SnapshotRequest{}) })
}

// awaitLocks queues up for one lock many times, each time with a lease of its own.
func awaitLocks(ctx context.Context, s *session) error {
	locks := v3lockpb.NewLockClient(s.ActiveConnection())
	return flood(ctx, 3000, func() error {
		lease, err := s.Grant(ctx, leaseSeconds)
		if err == nil {
			_, err = locks.Lock(ctx, &v3lockpb.LockRequest{Name: []byte(junkPrefix + "lock"), Lease: int64(lease.ID)})
		}
		return err
	})
}

// observeElections opens many streams that wait for the leader of an election.
func observeElections(ctx context.Context, s *session) error {
	elections := v3electionpb.NewElectionClient(s.ActiveConnection())
	return hoard(ctx, 5000, func() error {
		_, err := elections.Observe(ctx, &v3electionpb.LeaderRequest{Name: []byte(junkPrefix + uniqueName())})
		return err
	})
}

// raiseAlarms raises alarms for members that don't exist. It starts late, because an alarm has the
// round's other abuses refused.
func raiseAlarms(ctx context.Context, s *session) error {
	rest(ctx, 6*time.Second)
	maintenance := pb.NewMaintenanceClient(s.ActiveConnection())
	return flood(ctx, 16, func() error {
		alarm := []pb.AlarmType{pb.AlarmType_NOSPACE, pb.AlarmType_CORRUPT}[rand.IntN(2)]
		_, err := maintenance.Alarm(ctx, &pb.AlarmRequest{Action: pb.AlarmRequest_ACTIVATE, MemberID: rand.Uint64(), Alarm: alarm})
		return err
	})
}

// addUsers adds users and roles with long names, and permissions with long keys.
func addUsers(ctx context.Context, s *session) error {
	return flood(ctx, 16, func() error {
		name := strings.Repeat(uniqueName(), 8)
		if _, err := s.UserAddWithOptions(ctx, name, "", &clientv3.UserAddOptions{NoPassword: true}); err != nil {
			return err
		}
		if _, err := s.RoleAdd(ctx, name); err != nil {
			return err
		}
		_, err := s.RoleGrantPermission(ctx, name, strings.Repeat(name, 256), "", clientv3.PermissionType(clientv3.PermRead))
		return err
	})
}

func logIn(ctx context.Context, s *session) error {
	return flood(ctx, 200, func() error {
		_, err := s.Authenticate(ctx, cluster.Root, cluster.Root)
		return err
	})
}

// sendCostlyTxns sends transactions with thousands of nested compares over all short keys. The write
// is a deletion, because a tenant may delete while it is over its quota.
func sendCostlyTxns(ctx context.Context, s *session) error {
	compares := make([]clientv3.Cmp, 64)
	for i := range compares {
		compares[i] = clientv3.Compare(clientv3.Version(shortPrefix), ">", 0).WithPrefix()
	}
	operations := []clientv3.Op{clientv3.OpDelete(junkPrefix + "txn")}
	for range 63 {
		operations = append(operations, clientv3.OpTxn(compares, nil, nil))
	}
	return flood(ctx, 4, func() error {
		_, err := s.Txn(ctx).Then(operations...).Commit()
		return err
	})
}

// sendLargeWrites keeps more large writes in flight than a small heap holds. They store nothing, so
// the quota doesn't stop them.
func sendLargeWrites(ctx context.Context, s *session) error {
	key := junkPrefix + strings.Repeat("x", 1<<20)
	burst, cancel := context.WithTimeout(ctx, 20*refusedPause)
	defer cancel()
	err := flood(burst, 150, func() error {
		_, err := s.Delete(burst, key)
		return err
	})
	<-ctx.Done()
	return err
}
