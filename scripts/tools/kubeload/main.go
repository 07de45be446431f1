// Kubeload asks of an etcd v3 cluster what Kubernetes' API servers ask. Each endpoint gets one client, as if it served one
// API server.
//
//	kubeload --endpoints a,b,c --pids 1,2,3 --rate 600 --duration 30s write
//
// The last argument is one of:
//
//	write   guarded creates, updates and deletes, events with a lease, watches with previous values, and one compaction
//	fill    stores --objects objects; a second fill overwrites the same keys
//	list    reads all filled objects in pages of 500
//
// The result is one JSON object on standard output. Exit status: 0 measured (the result may count errors), 1 could not
// measure, 2 bad command line.
package main

import (
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"os"
	"strings"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
	"google.golang.org/grpc"
)

const (
	// objectBytesMax keeps a transaction of fill within etcd's limit on a request.
	objectBytesMax = 10_000
	// requestTimeout ends a measurement of a cluster that is gone. The client alone would wait for ever.
	requestTimeout = time.Minute
)

type settings struct {
	endpoints []string
	pids      []string
	rate      int
	writers   int
	objects   int
	// objectBytes is 0 for the mix of Kubernetes.
	objectBytes int
	duration    time.Duration
	compact     bool
}

// load runs against one client for each endpoint.
type load func(context.Context, []*clientv3.Client, settings) (outcome, error)

var loads = map[string]load{"write": write, "fill": fill, "list": list}

func main() {
	var s settings
	endpoints := flag.String("endpoints", "127.0.0.1:2379", "comma-separated host:port")
	pids := flag.String("pids", "", "comma-separated server processes on this machine, whose usage is reported")
	flag.IntVar(&s.rate, "rate", 600, "writes a second, which arrive at random; 0 for as many as the cluster takes")
	flag.IntVar(&s.writers, "writers", 60, "writers, each with one request in flight at most")
	flag.IntVar(&s.objects, "objects", 100_000, "objects of fill, 2.5 KB on average")
	flag.IntVar(&s.objectBytes, "object-bytes", 0, "size of every object of fill, at most 10000; 0 for the mix of Kubernetes")
	flag.DurationVar(&s.duration, "duration", 30*time.Second, "time of write")
	flag.BoolVar(&s.compact, "compact", true, "whether write compacts the history after half of its time")
	flag.Parse()
	s.endpoints, s.pids = fields(*endpoints), fields(*pids)
	chosen := loads[flag.Arg(0)]
	if chosen == nil || flag.NArg() != 1 {
		fmt.Fprintf(os.Stderr, "kubeload: invalid arguments %q: expected write, fill or list\n", flag.Args())
		os.Exit(2)
	}
	if len(s.endpoints) == 0 || s.rate < 0 || s.writers < 1 || s.objects < 1 || s.duration <= 0 {
		fmt.Fprintln(os.Stderr, "kubeload: --endpoints must not be empty, --rate not negative, and the other numbers must be positive")
		os.Exit(2)
	}
	if s.objectBytes < 0 || s.objectBytes > objectBytesMax {
		fmt.Fprintf(os.Stderr, "kubeload: invalid value %d for --object-bytes: expected 0 to %d\n", s.objectBytes, objectBytesMax)
		os.Exit(2)
	}
	if err := measure(chosen, s); err != nil {
		fmt.Fprintln(os.Stderr, "kubeload:", err)
		os.Exit(1)
	}
}

func fields(list string) []string {
	return strings.FieldsFunc(list, func(r rune) bool { return r == ',' })
}

func withTimeout(ctx context.Context, method string, request, response any, connection *grpc.ClientConn, invoke grpc.UnaryInvoker,
	options ...grpc.CallOption) error {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	err := invoke(ctx, method, request, response, connection, options...)
	if err != nil && errors.Is(ctx.Err(), context.DeadlineExceeded) {
		// etcd's client would repeat a request that ends with gRPC's status for a deadline.
		return fmt.Errorf("no response to %s within %v", method, requestTimeout)
	}
	return err
}

func measure(chosen load, s settings) error {
	var clients []*clientv3.Client
	for _, endpoint := range s.endpoints {
		client, err := clientv3.New(clientv3.Config{Endpoints: []string{endpoint}, Logger: zap.NewNop(),
			DialOptions: []grpc.DialOption{grpc.WithChainUnaryInterceptor(withTimeout)}})
		if err != nil {
			return fmt.Errorf("no client for %s: %w", endpoint, err)
		}
		defer client.Close()
		clients = append(clients, client)
	}
	before, err := usageOf(s.pids)
	if err != nil {
		return err
	}
	began := time.Now()
	done, err := chosen(context.Background(), clients, s)
	took := time.Since(began)
	if err != nil {
		return err
	}
	if len(done.latencies) == 0 {
		return errors.New("no request succeeded")
	}
	after, err := usageOf(s.pids)
	if err != nil {
		return err
	}
	return json.NewEncoder(os.Stdout).Encode(resultOf(done, took, before, after))
}
