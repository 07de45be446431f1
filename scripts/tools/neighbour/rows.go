package main

import (
	"bytes"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"go.etcd.io/etcd/api/v3/authpb"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"go.etcd.io/etcd/server/v3/etcdserver/api/v3lock/v3lockpb"
	"google.golang.org/grpc"
)

// row is one way to misbehave. Whatever an attempt opens stays open until its context ends.
type row struct {
	name    string
	workers int
	prepare func(context.Context, node) error
	attempt func(context.Context, node) error
}

// rows are in the order in which they can run in one tenant: the last ones use up its leases and its space, and turn
// its authentication on.
var rows = []row{
	{"requests", 64, nil, func(ctx context.Context, n node) error { return put(ctx, n, "small/"+rand.Text(), 100) }},
	{"request-size", 8, nil, func(ctx context.Context, n node) error { return put(ctx, n, "large", 3<<20) }},
	{"json-size", 8, nil, postLargeJSON},
	{"txn-operations", 16, nil, func(ctx context.Context, n node) error { return compareRanges(ctx, n, 10_000) }},
	{"txn-work", 16, fillSmall, func(ctx context.Context, n node) error { return compareRanges(ctx, n, 16) }},
	{"scans", 64, fillSmall, scan},
	{"calls", 21_000, nil, neverFinishRequest},
	{"streams", 16, nil, func(ctx context.Context, n node) error { return watch(ctx, n, "idle", 1) }},
	{"watchers", 6, nil, func(ctx context.Context, n node) error { return watch(ctx, n, "idle/"+rand.Text(), 1000) }},
	{"keepalives", 48, nil, keepAlive},
	{"waiters", 6000, nil, lock},
	{"connections", 16, nil, connect},
	{"unread-ranges", 64, fillLarge, func(ctx context.Context, n node) error {
		return leaveUnread(ctx, n, "KV/Range", prefix("large/"))
	}},
	{"unread-txns", 16, fillLarge, leaveTxnUnread},
	{"unread-events", 16, fillLarge, leaveHistoryUnread},
	{"snapshots", 16, fillLarge, func(ctx context.Context, n node) error {
		return leaveUnread(ctx, n, "Maintenance/Snapshot", &pb.SnapshotRequest{})
	}},
	{"administration", 4, nil, administer},
	{"leases", 256, nil, func(ctx context.Context, n node) error { return failure(grant(ctx, n)) }},
	{"space", 8, nil, storeAndDisarm},
	{"roles", 8, addRoot, addRoleWithPermission},
	{"logins", 2400, enableAuth, func(ctx context.Context, n node) error {
		return failure(pb.NewAuthClient(n).Authenticate(ctx, &pb.AuthenticateRequest{Name: "root", Password: "root"}))
	}},
}

// noise does not compress.
var noise = func() []byte {
	random := make([]byte, 3<<20)
	rand.Read(random)
	return random
}()

func failure[T any](_ T, err error) error {
	return err
}

func prefix(name string) *pb.RangeRequest {
	return &pb.RangeRequest{Key: []byte(name), RangeEnd: []byte(name + "\xff")}
}

func putOp(key string) *pb.RequestOp {
	return &pb.RequestOp{Request: &pb.RequestOp_RequestPut{RequestPut: &pb.PutRequest{Key: []byte(key)}}}
}

func put(ctx context.Context, n node, key string, size int) error {
	return failure(pb.NewKVClient(n).Put(ctx, &pb.PutRequest{Key: []byte(key), Value: noise[:size]}))
}

// fill makes sure that a prefix has so many keys. Each call of add writes further keys, given how many there are.
func fill(ctx context.Context, n node, name string, keys int64, add func(have int64) error) error {
	count := prefix(name)
	count.CountOnly = true
	for {
		found, err := pb.NewKVClient(n).Range(ctx, count)
		if err != nil || found.Count >= keys {
			return err
		}
		if err := add(found.Count); err != nil {
			return err
		}
	}
}

func fillSmall(ctx context.Context, n node) error {
	return fill(ctx, n, "small/", 5000, func(int64) error {
		txn := &pb.TxnRequest{}
		for range 128 {
			txn.Success = append(txn.Success, putOp("small/"+rand.Text()))
		}
		return failure(pb.NewKVClient(n).Txn(ctx, txn))
	})
}

func fillLarge(ctx context.Context, n node) error {
	return fill(ctx, n, "large/", 8, func(have int64) error { return put(ctx, n, fmt.Sprint("large/", have), 1<<20) })
}

var largeJSON = []byte(`{"key":"YQ==","unknown":[` + strings.Repeat("{},", 2<<20) + `{}]}`)

var httpClient = &http.Client{Transport: &http.Transport{}}

func postLargeJSON(ctx context.Context, n node) error {
	request, err := http.NewRequestWithContext(ctx, "POST", "http://"+n.endpoint+"/v3/kv/range", bytes.NewReader(largeJSON))
	if err != nil {
		return err
	}
	request.Header.Set(tenantHeader, n.tenant)
	response, err := httpClient.Do(request)
	if err != nil {
		return err
	}
	if response.StatusCode != http.StatusOK {
		return errors.Join(errors.New(http.StatusText(response.StatusCode)), response.Body.Close())
	}
	return response.Body.Close()
}

func compareRanges(ctx context.Context, n node, compares int) error {
	all := prefix("small/")
	compare := &pb.Compare{Key: all.Key, RangeEnd: all.RangeEnd, Result: pb.Compare_GREATER, Target: pb.Compare_MOD}
	txn := &pb.TxnRequest{Compare: slices.Repeat([]*pb.Compare{compare}, compares), Success: []*pb.RequestOp{putOp("a")}}
	return failure(pb.NewKVClient(n).Txn(ctx, txn))
}

func scan(ctx context.Context, n node) error {
	request := prefix("small/")
	request.SortTarget, request.SortOrder, request.Limit = pb.RangeRequest_VALUE, pb.RangeRequest_DESCEND, 1
	return failure(pb.NewKVClient(n).Range(ctx, request))
}

func open(ctx context.Context, n node, method string) (grpc.ClientStream, error) {
	return n.NewStream(ctx, &grpc.StreamDesc{ClientStreams: true, ServerStreams: true}, "/etcdserverpb."+method)
}

func neverFinishRequest(ctx context.Context, n node) error {
	stream, err := open(ctx, n, "KV/Range")
	if err != nil {
		return err
	}
	return stream.RecvMsg(&pb.RangeResponse{})
}

// leaveUnread returns when the response begins. One that the server drops after its headers counts as accepted.
func leaveUnread(ctx context.Context, n node, method string, request any) error {
	stream, err := open(ctx, n, method)
	if err != nil {
		return err
	}
	if stream.SendMsg(request) == nil && stream.CloseSend() == nil {
		if headers, err := stream.Header(); headers != nil || err != nil {
			return err
		}
	}
	// The call has ended without a response, and this returns its status.
	return stream.RecvMsg(&pb.RangeResponse{})
}

func leaveTxnUnread(ctx context.Context, n node) error {
	get := &pb.RequestOp{Request: &pb.RequestOp_RequestRange{RequestRange: prefix("large/0")}}
	return leaveUnread(ctx, n, "KV/Txn", &pb.TxnRequest{Success: []*pb.RequestOp{putOp("a"), get}})
}

func watchRequest(name string, revision int64) *pb.WatchRequest {
	keys := prefix(name)
	create := &pb.WatchCreateRequest{Key: keys.Key, RangeEnd: keys.RangeEnd, StartRevision: revision}
	return &pb.WatchRequest{RequestUnion: &pb.WatchRequest_CreateRequest{CreateRequest: create}}
}

func leaveHistoryUnread(ctx context.Context, n node) error {
	return leaveUnread(ctx, n, "Watch/Watch", watchRequest("large/", 1))
}

// watch opens a stream with so many watchers. A failed Send shows its reason in Recv.
func watch(ctx context.Context, n node, name string, watchers int) error {
	stream, err := pb.NewWatchClient(n).Watch(ctx)
	if err != nil {
		return err
	}
	go func() {
		for i := 0; i < watchers && stream.Send(watchRequest(fmt.Sprint(name, i), 0)) == nil; i++ {
		}
	}()
	for range watchers {
		response, err := stream.Recv()
		if err != nil {
			return err
		}
		if response.Canceled {
			return errors.New(response.CancelReason)
		}
	}
	return nil
}

func grant(ctx context.Context, n node) (*pb.LeaseGrantResponse, error) {
	return pb.NewLeaseClient(n).LeaseGrant(ctx, &pb.LeaseGrantRequest{TTL: 3600})
}

// keepAlive renews one lease a thousand times without waiting for the responses.
func keepAlive(ctx context.Context, n node) error {
	const renewals = 1000
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	lease, err := grant(ctx, n)
	if err != nil {
		return err
	}
	stream, err := pb.NewLeaseClient(n).LeaseKeepAlive(ctx)
	if err != nil {
		return err
	}
	for i := 0; i < renewals && stream.Send(&pb.LeaseKeepAliveRequest{ID: lease.ID}) == nil; i++ {
	}
	for range renewals {
		if _, err := stream.Recv(); err != nil {
			return err
		}
	}
	return nil
}

// lock takes or waits for one of 32 locks, and never unlocks.
func lock(ctx context.Context, n node) error {
	return failure(v3lockpb.NewLockClient(n).Lock(ctx, &v3lockpb.LockRequest{Name: []byte("lock" + rand.Text()[:1])}))
}

func connect(ctx context.Context, n node) error {
	connection, err := dial(n.endpoint)
	if err != nil {
		return err
	}
	if err := watch(ctx, node{connection, n.endpoint, n.tenant}, "idle", 1); err != nil {
		return errors.Join(err, connection.Close())
	}
	return nil
}

// administer succeeds if any of the calls that concern all tenants does.
func administer(ctx context.Context, n node) error {
	maintenance := pb.NewMaintenanceClient(n)
	status, err := maintenance.Status(ctx, &pb.StatusRequest{})
	if err != nil {
		return err
	}
	return failure(maintenance.MoveLeader(ctx, &pb.MoveLeaderRequest{TargetID: status.Leader}))
}

func storeAndDisarm(ctx context.Context, n node) error {
	refusal := put(ctx, n, "space/"+rand.Text(), 256<<10)
	if !errors.Is(rpctypes.Error(refusal), rpctypes.ErrNoSpace) {
		return refusal
	}
	maintenance := pb.NewMaintenanceClient(n)
	standing, err := maintenance.Alarm(ctx, &pb.AlarmRequest{})
	if err != nil {
		return err
	}
	for _, alarm := range standing.Alarms {
		disarm := &pb.AlarmRequest{Action: pb.AlarmRequest_DEACTIVATE, MemberID: alarm.MemberID, Alarm: alarm.Alarm}
		if _, err := maintenance.Alarm(ctx, disarm); err != nil {
			return err
		}
	}
	return refusal
}

func addRoleWithPermission(ctx context.Context, n node) error {
	auth, name := pb.NewAuthClient(n), rand.Text()
	if _, err := auth.RoleAdd(ctx, &pb.AuthRoleAddRequest{Name: name}); err != nil {
		return err
	}
	permission := &authpb.Permission{Key: noise[:16<<10]}
	return failure(auth.RoleGrantPermission(ctx, &pb.AuthRoleGrantPermissionRequest{Name: name, Perm: permission}))
}

// addRoot adds the user root unless it exists.
func addRoot(ctx context.Context, n node) error {
	auth := pb.NewAuthClient(n)
	if user, err := auth.UserGet(ctx, &pb.AuthUserGetRequest{Name: "root"}); err == nil && len(user.Roles) > 0 {
		return nil
	}
	_, err := auth.UserAdd(ctx, &pb.AuthUserAddRequest{Name: "root", Password: "root"})
	if err != nil && !errors.Is(rpctypes.Error(err), rpctypes.ErrUserAlreadyExist) {
		return err
	}
	return failure(auth.UserGrantRole(ctx, &pb.AuthUserGrantRoleRequest{User: "root", Role: "root"}))
}

func enableAuth(ctx context.Context, n node) error {
	if err := addRoot(ctx, n); err != nil {
		return err
	}
	return failure(pb.NewAuthClient(n).AuthEnable(ctx, &pb.AuthEnableRequest{}))
}
