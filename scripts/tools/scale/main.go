// Scale does what is dear with many keys, one after the other, on an etcd v3 cluster, while three other clients go on with
// small requests, and reports how long each step took and what the others noticed.
//
//	scale --endpoints 127.0.0.1:2379,127.0.0.1:2389 --keys 1000000 fill page count list
//
// It prints one JSON object a line, one for each step. Exit status: 0 all steps succeeded, 1 one failed, 2 bad command line.
package main

import (
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"os"
	"strings"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
)

const connectTimeout = 10 * time.Second

// cluster is what the steps work on.
type cluster struct {
	client    *clientv3.Client
	endpoints []string
	keys      int
	valueSize int
}

// report is what is printed of a step.
type report struct {
	Step string `json:"step"`
	// Seconds are those of one time, if the step was done several times.
	Seconds float64 `json:"seconds"`
	Error   string  `json:"error,omitempty"`
	// Others are the requests of the other clients meanwhile.
	Others noticed `json:"others"`
}

func main() {
	var c cluster
	endpoints := flag.String("endpoints", "127.0.0.1:2379", "comma-separated host:port")
	flag.IntVar(&c.keys, "keys", 1_000_000, "keys that are written")
	flag.IntVar(&c.valueSize, "value-size", 100, "bytes")
	flag.Usage = func() {
		fmt.Fprintln(flag.CommandLine.Output(), "scale [options] STEP…, of:", strings.Join(stepNames(), ", "))
		flag.PrintDefaults()
	}
	flag.Parse()
	c.endpoints = strings.Split(*endpoints, ",")
	if unknown := unknownSteps(flag.Args()); len(unknown) > 0 || flag.NArg() == 0 || c.keys < 1 || c.valueSize < 0 {
		fmt.Fprintf(os.Stderr, "scale: invalid arguments (steps %q, %d keys, values of %d bytes): expected one or more of the steps %s, at least 1 key, and a value size of 0 or more\n",
			flag.Args(), c.keys, c.valueSize, strings.Join(stepNames(), ", "))
		os.Exit(2)
	}
	if err := run(&c, flag.Args()); err != nil {
		fmt.Fprintln(os.Stderr, "scale:", err)
		os.Exit(1)
	}
}

func run(c *cluster, names []string) error {
	client, err := connect(c.endpoints)
	if err != nil {
		return err
	}
	defer client.Close()
	c.client = client
	others, err := startOthers(c.endpoints)
	if err != nil {
		return err
	}
	defer others.stop()
	out := json.NewEncoder(os.Stdout)
	for _, name := range names {
		others.reset()
		began := time.Now()
		times, failure := 0, error(nil)
		for ; times < steps[name].times && failure == nil; times++ {
			failure = steps[name].do(context.Background(), c)
		}
		done := report{Step: name, Seconds: time.Since(began).Seconds() / float64(times), Others: others.reset()}
		if failure != nil {
			done.Error = failure.Error()
		}
		if err := out.Encode(done); err != nil {
			return err
		}
		if failure != nil {
			return fmt.Errorf("%s: %w", name, failure)
		}
	}
	return nil
}

func connect(endpoints []string) (*clientv3.Client, error) {
	return clientv3.New(clientv3.Config{
		Endpoints:          endpoints,
		DialTimeout:        connectTimeout,
		MaxCallSendMsgSize: 1 << 30,
		// What failed is in the report.
		Logger: zap.NewNop(),
	})
}
