// Neighbour plays a tenant that presses against one row of docs/limits.md, for scripts/bench/neighbours.
//
// It prints one JSON object: how many attempts were accepted and refused, and the most frequent refusal.
package main

import (
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"
)

const (
	tenantHeader = "lattice-tenant"
	// windowBytes is fixed, so that the client does not buffer what it is meant to leave unread.
	windowBytes = 64 << 10
	// refusalsPerSecond paces the workers that were refused. The client shares the machine with the servers, and
	// without a pause the benchmark would measure the client.
	refusalsPerSecond = 1000
)

// node is the tenant's way to one server.
type node struct {
	*grpc.ClientConn
	endpoint, tenant string
}

// tally counts the outcomes of all workers.
type tally struct {
	mutex    sync.Mutex
	reasons  map[string]int
	Accepted int    `json:"accepted"`
	Refused  int    `json:"refused"`
	Reason   string `json:"reason"`
}

var numbers = regexp.MustCompile(`\b[0-9]+\b`)

func (t *tally) add(err error) {
	t.mutex.Lock()
	defer t.mutex.Unlock()
	if err == nil {
		t.Accepted++
		return
	}
	t.Refused++
	reason := numbers.ReplaceAllString(status.Convert(err).Message(), "N")
	t.reasons[reason]++
	if t.reasons[reason] > t.reasons[t.Reason] {
		t.Reason = reason
	}
}

func main() {
	endpoints := flag.String("endpoints", "127.0.0.1:2379", "comma-separated host:port, without TLS")
	tenant := flag.String("tenant", "greedy", "the tenant that misbehaves")
	name := flag.String("row", "", "what it tries; without it, the rows are listed in the order in which to run them")
	duration := flag.Duration("duration", 10*time.Second, "for how long")
	flag.Parse()
	if *name == "" {
		for _, each := range rows {
			fmt.Println(each.name)
		}
		return
	}
	if err := run(strings.Split(*endpoints, ","), *tenant, *name, *duration); err != nil {
		fmt.Fprintln(os.Stderr, "neighbour:", err)
		os.Exit(1)
	}
}

func run(endpoints []string, tenant, name string, duration time.Duration) (err error) {
	index := slices.IndexFunc(rows, func(each row) bool { return each.name == name })
	if index < 0 {
		return fmt.Errorf("unknown row %q. Run neighbour without arguments to list the rows.", name)
	}
	var nodes []node
	for _, endpoint := range endpoints {
		connection, dialErr := dial(endpoint)
		if dialErr != nil {
			return dialErr
		}
		defer func() { err = errors.Join(err, connection.Close()) }()
		nodes = append(nodes, node{connection, endpoint, tenant})
	}
	// Not a deadline, which would reach the servers and end the calls there.
	ctx, cancel := context.WithCancel(metadata.AppendToOutgoingContext(context.Background(), tenantHeader, tenant))
	defer cancel()
	time.AfterFunc(duration, cancel)
	return json.NewEncoder(os.Stdout).Encode(press(ctx, rows[index], nodes))
}

func dial(endpoint string) (*grpc.ClientConn, error) {
	return grpc.NewClient(endpoint, grpc.WithTransportCredentials(insecure.NewCredentials()), grpc.WithNoProxy(),
		grpc.WithStaticStreamWindowSize(windowBytes))
}

// press repeats the row's attempt on all its workers until the context ends.
func press(ctx context.Context, chosen row, nodes []node) *tally {
	outcomes := &tally{reasons: map[string]int{}}
	// The tenant may still be over its rate from the previous row.
	for chosen.prepare != nil && ctx.Err() == nil {
		err := chosen.prepare(ctx, nodes[0])
		if err == nil {
			break
		}
		outcomes.add(fmt.Errorf("while preparing: %w", err))
		pause(ctx, 100*time.Millisecond)
	}
	var workers sync.WaitGroup
	for worker := range chosen.workers {
		workers.Go(func() {
			for ctx.Err() == nil {
				err := chosen.attempt(ctx, nodes[worker%len(nodes)])
				if ctx.Err() != nil {
					return
				}
				outcomes.add(err)
				if err != nil {
					pause(ctx, max(50*time.Millisecond, time.Duration(chosen.workers)*time.Second/refusalsPerSecond))
				}
			}
		})
	}
	workers.Wait()
	return outcomes
}

func pause(ctx context.Context, duration time.Duration) {
	select {
	case <-ctx.Done():
	case <-time.After(duration):
	}
}
