// The polite client. Like the API servers of kubeadm, it has a connection to each member, and on each a watch and a lease.
// It sends its requests at random moments, without waiting for earlier ones.

package main

import (
	"context"
	"fmt"
	"math/rand/v2"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
)

const (
	late     = 100 * time.Millisecond
	patience = 5 * time.Second // The deadline of a request. One that fails counts as having taken this long.
	leaseTTL = 5
)

var epoch = time.Now()

// experience is what the polite client has seen in one case.
type experience struct {
	ms         map[string][]float64 // By kind of request. "event" is the time from the start of a write to its event.
	failed     map[string]int
	errors     map[string]int
	leases     int           // Those that have survived, for the client and for the cluster.
	renewalGap time.Duration // The longest time between two confirmed renewals.
}

type polite struct {
	ctx       context.Context
	cancel    func()
	clients   []*clientv3.Client
	leases    [members]clientv3.LeaseID
	lost      [members]atomic.Bool
	revisions [200]atomic.Int64
	calls     sync.WaitGroup
	mutex     sync.Mutex
	writes    int
	seen      experience
}

func startPolite(ctx context.Context, c *cluster) *polite {
	p := &polite{seen: experience{ms: map[string][]float64{}, failed: map[string]int{}, errors: map[string]int{}}}
	p.ctx, p.cancel = context.WithCancel(ctx)
	for i := range members {
		client := c.access.connect(ctx, i, politeUser)
		p.clients = append(p.clients, client)
		must(insist(ctx, func(ctx context.Context) error {
			lease, err := client.Grant(ctx, leaseTTL)
			if err == nil {
				p.leases[i] = lease.ID
			}
			return err
		}))
		renewals, err := client.KeepAlive(p.ctx, p.leases[i])
		must(err)
		go p.renew(i, renewals)
		events := client.Watch(p.ctx, "polite/", clientv3.WithPrefix(), clientv3.WithCreatedNotify())
		<-events
		go p.watch(events)
	}
	return p
}

// renew follows a lease. As for a session's lock, it is lost when etcd's client has had no renewal confirmed for a TTL.
func (p *polite) renew(i int, renewals <-chan *clientv3.LeaseKeepAliveResponse) {
	for last, open := time.Now(), true; open; last = time.Now() {
		_, open = <-renewals
		p.mutex.Lock()
		p.seen.renewalGap = max(p.seen.renewalGap, time.Since(last))
		p.mutex.Unlock()
	}
	p.lost[i].Store(true)
}

func (p *polite) watch(responses clientv3.WatchChan) {
	for response := range responses {
		for _, event := range response.Events {
			began, _ := strconv.ParseInt(string(event.Kv.Value[:20]), 10, 64)
			p.record("event", epoch.Add(time.Duration(began)), nil)
		}
	}
}

func (p *polite) record(kind string, began time.Time, err error) {
	took := time.Since(began)
	p.mutex.Lock()
	defer p.mutex.Unlock()
	if p.ctx.Err() != nil {
		return
	}
	if err != nil {
		took = patience
		p.seen.failed[kind]++
		p.seen.errors[brief(err.Error())]++
	}
	p.seen.ms[kind] = append(p.seen.ms[kind], took.Seconds()*1000)
}

func (p *polite) call(kind string, began time.Time) {
	client, n := p.clients[rand.IntN(members)], rand.IntN(len(p.revisions))
	key, value := fmt.Sprint("polite/", kind, "/", n), fmt.Sprintf("%020d%s", began.Sub(epoch), strings.Repeat("x", 500))
	ctx, cancel := context.WithTimeout(p.ctx, patience)
	defer cancel()
	var err error
	wrote := false
	switch kind {
	case "put":
		_, err = client.Put(ctx, key, value)
		wrote = err == nil
	case "txn": // Kubernetes' update.
		var reply *clientv3.TxnResponse
		reply, err = client.Txn(ctx).If(clientv3.Compare(clientv3.ModRevision(key), "=", p.revisions[n].Load())).
			Then(clientv3.OpPut(key, value)).Else(clientv3.OpGet(key)).Commit()
		if wrote = err == nil && reply.Succeeded; wrote {
			p.revisions[n].Store(reply.Header.Revision)
		} else if err == nil {
			for _, kv := range reply.Responses[0].GetResponseRange().Kvs {
				p.revisions[n].Store(kv.ModRevision)
			}
		}
	case "get":
		_, err = client.Get(ctx, fmt.Sprint("polite/put/", n))
	case "page":
		_, err = client.Get(ctx, fmt.Sprintf("%s%04d", listPrefix, n), clientv3.WithPrefix()) // 100 keys.
	}
	p.record(kind, began, err)
	if wrote {
		p.mutex.Lock()
		p.writes++
		p.mutex.Unlock()
	}
}

// load starts requests until the context ends. Their deadline bounds how many are in flight.
func (p *polite) load(ctx context.Context) {
	kinds := []string{"put", "txn", "get", "put", "txn", "get", "put", "txn", "get", "page"}
	for due := time.Now(); ctx.Err() == nil; sleep(ctx, time.Until(due)) {
		began := time.Now()
		p.calls.Go(func() { p.call(kinds[rand.IntN(len(kinds))], began) })
		due = due.Add(time.Duration(rand.ExpFloat64() / *rate * 1e9))
	}
}

// finish waits for the last responses and events, and asks the cluster about the leases.
func (p *polite) finish() experience {
	p.calls.Wait()
	missing := func() int {
		p.mutex.Lock()
		defer p.mutex.Unlock()
		return members*p.writes - len(p.seen.ms["event"])
	}
	for end := time.Now().Add(patience); missing() > 0 && time.Now().Before(end); {
		time.Sleep(late)
	}
	for range missing() {
		p.record("event", epoch, fmt.Errorf("an event has not arrived"))
	}
	leases := 0
	for i, client := range p.clients {
		ctx, cancel := context.WithTimeout(p.ctx, patience)
		if lease, err := client.TimeToLive(ctx, p.leases[i]); err == nil && lease.TTL >= 0 && !p.lost[i].Load() {
			leases++
		}
		cancel()
	}
	p.mutex.Lock()
	defer p.mutex.Unlock()
	p.cancel()
	p.seen.leases = leases
	return p.seen
}

func (p *polite) close() {
	p.cancel()
	for _, client := range p.clients {
		client.Close()
	}
}
