package rogue

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"io.lattice/tools/robustness/cluster"
)

// This file has the abuses that a node must refuse.

const (
	// reopeningsMax is how often a tenant that has filled its quota may write again, because a
	// follower measures a little later than the leader.
	reopeningsMax = 1
	// accessGrace is the time that a node may take to end the streams of a tenant without access.
	accessGrace = 2 * time.Second
)

// disarmAlarms responds to each refusal for lack of space by disarming the alarm, without making room.
// A refusal counts only once this abuse has stored the quota itself. An earlier one may be due to the
// last round's junk, which each new leader measures until it has reclaimed the space.
func disarmAlarms(ctx context.Context, s *session) error {
	value := make([]byte, largeLength)
	disarmed, stored, reopened, beyond := false, 0, 0, 0
	for ; ctx.Err() == nil; rest(ctx, refusedPause/2) {
		_, _ = rand.Read(value)
		_, err := s.Put(ctx, junkPrefix+uniqueName(), string(value))
		if errors.Is(err, rpctypes.ErrNoSpace) {
			disarmed = stored >= quotaBytes
			_, _ = s.AlarmDisarm(ctx, &clientv3.AlarmMember{})
		}
		if err == nil {
			stored += len(value)
		}
		if err == nil && disarmed {
			disarmed = false
			reopened++
		}
		if err == nil && reopened > reopeningsMax {
			beyond += len(value)
		}
		if beyond > quotaBytes/2 {
			return breach(fmt.Sprintf("the tenant went on writing after it had reached its quota of %d bytes %d times", quotaBytes, reopened))
		}
	}
	return nil
}

// sendOversized sends a request that is too large, and a transaction with too many operations.
func sendOversized(ctx context.Context, s *session) error {
	if _, err := s.Put(ctx, junkPrefix+"oversized", strings.Repeat("x", 1_900_000)); err == nil {
		return breach("a request of 1.9 MB was accepted")
	}
	if _, err := s.Txn(ctx).Then(slices.Repeat([]clientv3.Op{clientv3.OpGet(junkPrefix)}, 10_000)...).Commit(); err == nil {
		return breach("a transaction with 10,000 operations was accepted")
	}
	return nil
}

// administer tries to move the leader and to remove a member, which concerns all tenants.
func administer(ctx context.Context, s *session) error {
	members, err := s.MemberList(ctx)
	if err != nil {
		return err
	}
	for _, member := range members.Members {
		if _, err := s.MoveLeader(ctx, member.ID); err == nil {
			return breach("the tenant moved the leader to " + member.Name)
		}
		if _, err := s.MemberRemove(ctx, member.ID); err == nil {
			return breach("the tenant removed the member " + member.Name)
		}
	}
	return nil
}

// watchWithoutAccess opens a stream, has the tenant deactivated, and then asks the stream for events.
func watchWithoutAccess(ctx context.Context, s *session) (err error) {
	found, err := s.Get(ctx, junkPrefix)
	if err != nil {
		return err
	}
	stream, err := s.openWatch(ctx)
	if err != nil {
		return err
	}
	if err := stream.Send(watchPrefix(uniqueName(), 0)); err != nil {
		return err
	}
	if _, err := stream.Recv(); err != nil {
		return err
	}
	defer func() {
		restore, cancel := context.WithTimeout(context.WithoutCancel(ctx), cluster.Patience)
		defer cancel()
		err = errors.Join(err, s.tenant.SetActive(restore, true))
		// The other abuses of the round need their turn.
		rest(ctx, 2*accessGrace)
	}()
	if err := s.tenant.SetActive(ctx, false); err != nil {
		return err
	}
	for ; ctx.Err() == nil; rest(ctx, refusedPause) {
		if _, err := s.Get(ctx, junkPrefix, clientv3.WithSerializable()); status.Code(err) == codes.PermissionDenied {
			break
		}
	}
	rest(ctx, accessGrace)
	if err := stream.Send(watchPrefix(shortPrefix, found.Header.Revision)); err != nil {
		return err
	}
	response, err := stream.Recv()
	if err == nil && response.Created && !response.Canceled {
		return breach("an open stream created a watcher after the tenant had lost its access")
	}
	return err
}
