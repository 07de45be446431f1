package workload

import (
	"context"
	"errors"
	"math/rand/v2"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"io.lattice/tools/robustness/history"
)

const (
	// callLimit is shorter than any server's own limit, so that calls to a node that is cut off don't hold up a client for long.
	callLimit = 3 * time.Second
	// pauseMax is the longest that a client waits between two calls, since the servers share the machine with everything else, and
	// failedPauseMax after one without an answer, or while nodes recover.
	pauseMax       = 40 * time.Millisecond
	failedPauseMax = 400 * time.Millisecond
)

// caller makes one call at a time, and has each recorded.
type caller struct {
	recorder *Recorder
	client   *clientv3.Client
	number   int
	// node is empty for a client of all nodes.
	node  string
	guest bool
	// learner is true if the node may be a learner for a while.
	learner bool
}

func (c *caller) call(ctx context.Context, request history.Request) history.Call {
	ctx, cancel := context.WithTimeout(ctx, callLimit)
	defer cancel()
	call := history.Call{Client: c.number, Node: c.node, Guest: c.guest, Learner: c.learner, Request: request, Begin: c.recorder.Now()}
	response, err := c.client.Do(ctx, request.ToEtcd())
	call.End = c.recorder.Now()
	if err != nil {
		call.Fate, call.Error = fateOf(err), err.Error()
	} else {
		call.Fate, call.Answer = history.Answered, history.AnswerFromEtcd(response)
	}
	c.recorder.add(call)
	return call
}

// fateOf tells whether an error says that the request was turned down, rather than that no answer came.
func fateOf(err error) history.Fate {
	code := status.Code(err)
	var known rpctypes.EtcdError
	if errors.As(err, &known) {
		code = known.Code()
	}
	switch code {
	case codes.InvalidArgument, codes.OutOfRange, codes.FailedPrecondition, codes.NotFound, codes.PermissionDenied, codes.Unauthenticated:
		return history.Refused
	default:
		return history.Open
	}
}

// work makes one request after the other until ctx ends.
func (c *caller) work(ctx context.Context, r *requests) {
	for ctx.Err() == nil {
		// A call that has begun goes on, since how it ends is worth knowing.
		call := c.call(context.WithoutCancel(ctx), r.next())
		r.learn(call)
		longest := pauseMax
		if call.Fate == history.Open || c.recorder.easy.Load() {
			longest = failedPauseMax
		}
		rest(ctx, upTo(r.random, longest))
	}
}

// rest waits for a while, or until ctx ends.
func rest(ctx context.Context, pause time.Duration) {
	select {
	case <-ctx.Done():
	case <-time.After(pause):
	}
}

func upTo(random *rand.Rand, longest time.Duration) time.Duration {
	return time.Duration(random.Int64N(int64(longest)))
}
