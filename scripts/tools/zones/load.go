// The mixed load: puts and linearizable gets at random moments on random members, and a watcher on each member.

package main

import (
	"context"
	"fmt"
	"math/rand/v2"
	"strconv"
	"strings"
	"sync"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
)

const (
	loadPrefix  = "load/"
	stampDigits = 20
	inFlightMax = 300
	// settling lets a cluster notice a new distance.
	settling = 5 * time.Second
)

var (
	loadRows = []string{"put", "put, leader", "put, follower", "get", "get, leader", "get, follower", "event"}
	// A value begins with the time since epoch at which its put began.
	epoch   = time.Now()
	padding = strings.Repeat("x", 1000)
)

// recorder collects the latencies of one turn. It is safe for concurrent use.
type recorder struct {
	leader *member
	mutex  sync.Mutex
	rows   map[string]sample
}

func (r *recorder) add(kind string, m *member, began time.Time, err error) {
	took, role := time.Since(began), ", follower"
	if m == r.leader {
		role = ", leader"
	}
	r.mutex.Lock()
	defer r.mutex.Unlock()
	for _, row := range []string{kind, kind + role} {
		r.rows[row] = r.rows[row].with(took, err)
	}
}

// watch measures the time from the start of a put, on any member, to its event on this one.
func (r *recorder) watch(events clientv3.WatchChan, m *member) {
	for response := range events {
		for _, event := range response.Events {
			began, err := strconv.ParseInt(string(event.Kv.Value[:stampDigits]), 10, 64)
			r.add("event", m, epoch.Add(time.Duration(began)), err)
		}
	}
}

func (r *recorder) call(ctx context.Context, m *member) {
	ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()
	key, began := fmt.Sprint(loadPrefix, rand.IntN(1000)), time.Now()
	if rand.IntN(2) == 0 {
		_, err := m.client.Put(ctx, key, fmt.Sprintf("%0*d%s", stampDigits, began.Sub(epoch), padding))
		r.add("put", m, began, err)
	} else {
		_, err := m.client.Get(ctx, key)
		r.add("get", m, began, err)
	}
}

// load sends puts and gets at the given rate each, and returns the samples by row.
func (c *cluster) load(ctx context.Context, rate float64, length time.Duration) map[string]sample {
	r := &recorder{leader: c.leader(ctx), rows: map[string]sample{}}
	watching, stop := context.WithCancel(ctx)
	var calls, watchers sync.WaitGroup
	for _, m := range c.members {
		events := m.client.Watch(watching, loadPrefix, clientv3.WithPrefix())
		watchers.Go(func() { r.watch(events, m) })
	}
	inFlight := make(chan bool, inFlightMax)
	for at, end := time.Now(), time.Now().Add(length); time.Now().Before(end) && ctx.Err() == nil; {
		time.Sleep(time.Until(at))
		inFlight <- true
		calls.Go(func() { r.call(ctx, c.members[rand.IntN(len(c.members))]); <-inFlight })
		at = at.Add(time.Duration(rand.ExpFloat64() / (2 * rate) * float64(time.Second)))
	}
	calls.Wait()
	// The last events are still on their way.
	time.Sleep(200 * time.Millisecond)
	stop()
	watchers.Wait()
	return r.rows
}

// warmUp lets a JVM compile its code, first at full load and then at a moderate one.
func (c *cluster) warmUp(ctx context.Context, s setting, length time.Duration) {
	c.load(ctx, 20_000, length/2)
	c.apply(s)
	c.load(ctx, 600, length/2)
}

func compareLoad(ctx context.Context, clusters []*cluster, wanted []setting) {
	for _, c := range clusters[1:] {
		c.warmUp(ctx, wanted[0], *warm)
	}
	printHead(clusters, "Setting and request")
	for _, s := range wanted {
		turns := map[string][][]sample{}
		for _, row := range loadRows {
			turns[row] = make([][]sample, len(clusters))
		}
		for _, c := range clusters {
			c.apply(s)
			c.load(ctx, s.rate, settling)
		}
		for range *rounds {
			for i, c := range clusters {
				measured := c.load(ctx, s.rate, *turn)
				for _, row := range loadRows {
					turns[row][i] = append(turns[row][i], measured[row])
				}
			}
		}
		for _, row := range loadRows {
			fmt.Println(formatRow(s.name+": "+row, turns[row]))
		}
	}
}
