// Zones measures clusters whose members are some distance apart and have cloud disks, as production clusters do.
//
//	zones [OPTIONS] NAME=PROGRAM...
//
// Each program takes etcd's flags. The clusters run at the same time and take turns, and the first is the baseline. Clients sit
// beside their member, like the API servers of kubeadm. scripts/bench/zones describes the measurements.
package main

import (
	"context"
	"flag"
	"fmt"
	"log"
	"os"
	"os/signal"
	"strings"
	"syscall"
	"time"
)

var (
	slowFsync  = flag.String("slow-fsync", "slow_fsync", "the program that is built from scripts/bench/slow_fsync.c")
	settings   = flag.String("settings", "zones:2:1:200,disks:1:4:200,regions:30:1:200,busy:2:1:1000", "NAME:ROUND_TRIP_MS:FSYNC_MS:RATE; see parseSetting")
	operations = flag.String("operations", "", "time the operations whose names match this regular expression, instead of the mixed load")
	secure     = flag.Bool("secure", false, "use TLS on both ports, and let the clients log in with a password")
	rounds     = flag.Int("rounds", 3, "turns of each cluster in each setting")
	turn       = flag.Duration("turn", 6*time.Second, "length of a turn of the mixed load; an operation gets a tenth")
	warm       = flag.Duration("warm", 90*time.Second, "warm-up of each cluster but the first")
	members    = flag.Int("members", 3, "members of each cluster, up to 9")
	port       = flag.Int("port", 24000, "first port; each cluster uses 100")
	parent     = flag.String("dir", os.TempDir(), "the folder in which the members' data lies during the run")
)

func must(err error) {
	if err != nil {
		log.Panic(err)
	}
}

func run(ctx context.Context, wanted []setting, chosen []operation) {
	var clusters []*cluster
	for i, argument := range flag.Args() {
		name, program, _ := strings.Cut(argument, "=")
		c := &cluster{name: name, port: *port + 100*i}
		defer c.stop()
		c.start(ctx, program)
		clusters = append(clusters, c)
	}
	if chosen != nil {
		compareOperations(ctx, clusters, wanted[0], chosen)
	} else {
		compareLoad(ctx, clusters, wanted)
	}
}

func main() {
	log.SetFlags(0)
	flag.Parse()
	if flag.NArg() < 2 || *members < 3 || *members > 9 || *rounds < 1 {
		log.Fatal("usage: zones [OPTIONS] NAME=PROGRAM NAME=PROGRAM..., with 3 to 9 members and at least one round")
	}
	var wanted []setting
	for text := range strings.SplitSeq(*settings, ",") {
		s, err := parseSetting(text)
		if err != nil {
			log.Fatal(err)
		}
		wanted = append(wanted, s)
	}
	chosen, err := chooseOperations(*operations)
	if err != nil {
		log.Fatal(err)
	}
	ctx, _ := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM, syscall.SIGHUP, syscall.SIGPIPE)
	defer func() {
		if failure := recover(); failure != nil {
			fmt.Fprintln(os.Stderr, "zones has given up:", failure)
			os.Exit(2)
		}
	}()
	run(ctx, wanted, chosen)
}
