// Ageing runs a cluster with shortened intervals and thresholds, and checks that what its nodes hold levels off.
package main

import (
	"context"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"syscall"
	"time"
)

const (
	durationMin    = time.Minute
	sampleInterval = 3 * time.Minute
	// The verdict needs two samples in each third of the run.
	samplesMin, samplesMax = 6, 60
)

func main() {
	program := flag.String("program", "", "the path of bin/lattice")
	parent := flag.String("dir", ".", "where the run creates its folder")
	duration := flag.Duration("for", time.Hour, "how long the cluster ages")
	flag.Parse()
	if *duration < durationMin || flag.NArg() > 0 {
		fmt.Fprintf(os.Stderr, "ageing: --for must be at least %v and there must be no arguments, but --for is %v and the arguments are %q\n", durationMin, *duration, flag.Args())
		os.Exit(2)
	}
	samples, err := age(*program, *parent, *duration)
	if err != nil {
		fmt.Fprintln(os.Stderr, "ageing:", err)
		os.Exit(3)
	}
	if !judge(os.Stdout, samples) {
		os.Exit(1)
	}
}

// age alternates between load and measurement, and prints each sample as it is taken.
func age(program, parent string, duration time.Duration) ([]sample, error) {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	ctx, fail := context.WithCancelCause(ctx)
	defer fail(nil)
	nodes, err := newNodes(program, parent, fail)
	if err != nil {
		return nil, err
	}
	for _, n := range nodes {
		if err := n.start(ctx); err != nil {
			return nil, err
		}
		defer n.kill()
	}
	load, err := newLoad(ctx, nodes)
	if err != nil {
		return nil, err
	}

	printHeading(os.Stdout)
	samples := make([]sample, min(max(duration/sampleInterval, samplesMin), samplesMax))
	began := time.Now()
	for i := range samples {
		load.runUntil(ctx, began.Add(duration/time.Duration(len(samples))*time.Duration(i+1)), fail)
		if ctx.Err() != nil {
			return nil, context.Cause(ctx)
		}
		if samples[i], err = measure(ctx, nodes, i+1); err != nil {
			return nil, err
		}
		printSample(os.Stdout, time.Since(began), samples[i])
	}
	return samples, load.printTotals(ctx, os.Stdout)
}
