package main

import (
	"cmp"
	"context"
	"fmt"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
)

const (
	filledPrefix  = "/registry/filled/"
	fillers       = 6
	objectsPerTxn = 100
	// pageObjects is the page size of Kubernetes.
	pageObjects = 500
	// textBytes is the size of the text that values are cut from. Generating each would take longer than storing it.
	textBytes = 8 << 20
)

// filledKey scatters consecutive numbers, because Kubernetes does not write its objects in the order in which it lists them.
func filledKey(number int) string {
	return fmt.Sprintf("%s%s/name-%016x", filledPrefix, mix[number%len(mix)].resource, uint64(number)*0x9E3779B97F4A7C15)
}

func fill(ctx context.Context, clients []*clientv3.Client, s settings) (outcome, error) {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	text := object(rand.New(rand.NewPCG(1, 1)), textBytes)
	var next atomic.Int64
	var running sync.WaitGroup
	outcomes := make([]outcome, fillers)
	for filler := range fillers {
		running.Go(func() {
			for ctx.Err() == nil {
				first := int(next.Add(objectsPerTxn)) - objectsPerTxn
				if first >= s.objects {
					return
				}
				var puts []clientv3.Op
				for number := first; number < min(first+objectsPerTxn, s.objects); number++ {
					bytes := cmp.Or(s.objectBytes, mix[number%len(mix)].bytes)
					puts = append(puts, clientv3.OpPut(filledKey(number), text[rand.IntN(len(text)-bytes):][:bytes]))
				}
				began := time.Now()
				if _, err := clients[filler%len(clients)].Txn(ctx).Then(puts...).Commit(); err != nil {
					cancel(err)
					return
				}
				outcomes[filler].add(time.Since(began), nil)
			}
		})
	}
	running.Wait()
	return sum(outcomes), context.Cause(ctx)
}

func list(ctx context.Context, clients []*clientv3.Client, s settings) (outcome, error) {
	var done outcome
	var revision int64
	found := 0
	for from, more := filledPrefix, true; more; {
		began := time.Now()
		page, err := clients[0].Get(ctx, from, clientv3.WithRange(clientv3.GetPrefixRangeEnd(filledPrefix)),
			clientv3.WithLimit(pageObjects), clientv3.WithRev(revision))
		if err != nil {
			return done, err
		}
		done.add(time.Since(began), nil)
		if revision == 0 {
			revision = page.Header.Revision
		}
		found += len(page.Kvs)
		if more = page.More; more {
			from = string(page.Kvs[len(page.Kvs)-1].Key) + "\x00"
		}
	}
	if found != s.objects {
		return done, fmt.Errorf("the list has %d objects, expected %d", found, s.objects)
	}
	return done, nil
}
