// What a runaway can do. Each flood keeps a fixed number of calls in flight, and follows a call at once with the next.

package main

import (
	"cmp"
	"crypto/rand"
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"
)

const (
	valueBytes    = 1000
	listPrefix    = "data/"
	listKeys      = 50_000
	runawayPrefix = "runaway/"
	historyPrefix = runawayPrefix + "history/"
	historyKeys   = 5000
	equalWriters  = 1000
	// clientsMax leaves each client an address in 127.0.0.0/24.
	clientsMax = 250
)

var floods = map[string]func(flood){
	"none":    func(flood) {},
	"puts":    func(f flood) { f.repeat(3, 6000, puts("small", 5000, 256)) },
	"spread":  func(f flood) { f.repeat(200, 6000, puts("small", 5000, 256)) },
	"large":   func(f flood) { f.repeat(3, 96, puts("large", 16, 1_000_000)) },
	"lists":   func(f flood) { f.repeat(3, 24, list()) },
	"txns":    func(f flood) { f.repeat(3, 600, txns()) },
	"leases":  leases,
	"replays": func(f flood) { f.repeat(3, 150, replay()) },
	"hot":     hot,
	"dials":   dials,
	"equal":   equal,
	"retries": func(f flood) {
		f.deadline = cmp.Or(f.deadline, 50*time.Millisecond)
		f.repeat(3, 3000, puts("small", 5000, 256))
	},
}

type flood struct {
	name     string
	factor   int
	deadline time.Duration
	// clients is the number of hosts from which the flood comes.
	clients int
	route
}

var floodSyntax = regexp.MustCompile(`^([a-z]+)(?:-([1-9]\d{0,2}))?(?::([1-9]\d?|100))?(?:@(\d{1,5}))?$`)

func parseCase(name string) (parts []flood, err error) {
	for text := range strings.SplitSeq(name, "+") {
		match := floodSyntax.FindStringSubmatch(text)
		if match == nil || floods[match[1]] == nil {
			return nil, fmt.Errorf("invalid flood %q: expected NAME[:1 to 100][@MS], with equal-N or a name from the default of -cases", text)
		}
		clients, _ := strconv.Atoi(match[2])
		if (match[1] == "equal") != (clients > 0) || clients > clientsMax {
			return nil, fmt.Errorf("invalid flood %q: only equal has a number of clients, from equal-1 to equal-%d", text, clientsMax)
		}
		factor, _ := strconv.Atoi(match[3])
		ms, _ := strconv.Atoi(match[4])
		parts = append(parts, flood{name: match[1], factor: max(1, factor), deadline: time.Duration(ms) * time.Millisecond, clients: max(1, clients)})
	}
	return
}

// hasPolite returns whether the polite client takes part in a valid case.
func hasPolite(name string) bool {
	return !strings.HasPrefix(name, "equal-") || strings.Contains(name, "+")
}

// connections keeps a number of connections open, spread over the members and the clients, and calls begin for each new one.
func (f flood) connections(number int, begin func(*connection)) {
	for i := range number {
		go func() {
			for !spent.Load() {
				c, err := f.dial(i, i%f.clients, f.deadline)
				if err != nil {
					count("cannot connect", 0)
					time.Sleep(50 * time.Millisecond)
					continue
				}
				c.serve(begin)
			}
		}()
	}
}

// repeat sends the requests in turn, with the given number in flight on all connections together.
func (f flood) repeat(connections, inFlight int, requests []request) {
	f.connections(connections, func(c *connection) {
		turn := 0
		var next func()
		next = func() { turn++; c.call(requests[turn%len(requests)], next) }
		for range max(1, inFlight*f.factor/connections) {
			next()
		}
	})
}

func noise(size int) []byte {
	data := make([]byte, size)
	rand.Read(data)
	return data
}

func puts(name string, keys, size int) (all []request) {
	for k := range keys {
		put := &pb.PutRequest{Key: fmt.Appendf(nil, "%s%s/%d", runawayPrefix, name, k), Value: noise(size)}
		all = append(all, request{method: "KV/Put", body: pack(put), writes: true})
	}
	return
}

func txns() (all []request) {
	for t := range 40 {
		txn := &pb.TxnRequest{}
		for k := range 128 {
			put := &pb.PutRequest{Key: fmt.Appendf(nil, "%stxn/%d/%d", runawayPrefix, t, k), Value: noise(100)}
			txn.Success = append(txn.Success, &pb.RequestOp{Request: &pb.RequestOp_RequestPut{RequestPut: put}})
		}
		all = append(all, request{method: "KV/Txn", body: pack(txn), writes: true})
	}
	return
}

func list() []request {
	return []request{{method: "KV/Range", body: pack(&pb.RangeRequest{Key: []byte(listPrefix), RangeEnd: []byte(clientv3.GetPrefixRangeEnd(listPrefix))})}}
}

func watch(prefix string, from int64) []byte {
	create := &pb.WatchCreateRequest{Key: []byte(prefix), RangeEnd: []byte(clientv3.GetPrefixRangeEnd(prefix)), StartRevision: from}
	return pack(&pb.WatchRequest{RequestUnion: &pb.WatchRequest_CreateRequest{CreateRequest: create}})
}

// replay watches from an old revision, and begins again when it has received the 5 MB since then.
func replay() []request {
	return []request{{method: "Watch/Watch", body: watch(historyPrefix, *history), open: true, enough: historyKeys * valueBytes}}
}

// hot has 6,000 watchers, 100 on a stream, of a key that it keeps writing.
func hot(f flood) {
	var body []byte
	for range 100 {
		body = append(body, watch(runawayPrefix+"hot/", 0)...)
	}
	f.repeat(30, 60, []request{{method: "Watch/Watch", body: body, open: true}})
	f.factor = 1
	f.repeat(3, 12, puts("hot", 1, 256))
}

// leases grants a lease and revokes it, 3,000 at a time. One that is left over expires soon.
func leases(f flood) {
	var id atomic.Int64
	id.Store(time.Now().UnixMicro())
	f.connections(3, func(c *connection) {
		var next func()
		next = func() {
			lease := id.Add(1)
			c.call(request{method: "Lease/LeaseGrant", body: pack(&pb.LeaseGrantRequest{ID: lease, TTL: 3})}, func() {
				c.call(request{method: "Lease/LeaseRevoke", body: pack(&pb.LeaseRevokeRequest{ID: lease})}, next)
			})
		}
		for range 1000 * f.factor {
			next()
		}
	})
}

// equal divides writers of small puts among equally busy clients. Each client has the same number of connections,
// and there is at least one connection to each member.
func equal(f flood) {
	each := (members + f.clients - 1) / f.clients
	f.repeat(f.clients*each, equalWriters, puts("small", 5000, 256))
}

// dials opens a connection for each get, 300 at a time.
func dials(f flood) {
	get := request{method: "KV/Range", body: pack(&pb.RangeRequest{Key: []byte("a")})}
	f.connections(300*f.factor, func(c *connection) { c.call(get, c.close) })
}
