// Crowd measures what one runaway client does to a polite one, in three members with default settings and one tenant.
//
//	crowd [OPTIONS] PROGRAM
//	crowd [OPTIONS] -running
//
// The program takes etcd's flags, and inherits the environment. A case is one flood of floods.go, or several joined by "+".
// A flood may end in ":N", which multiplies its concurrency, and in "@MS", which gives its calls a deadline: "puts:10+lists@50".
// The flood "equal-N" is 1,000 writers of small puts, divided among N clients. A case of it alone has no polite client.
//
// Each case prints one line, whose columns are explained in report.go. Exit status: 0 measured, 1 a member has exited or
// has not recovered, 2 bad command line, or could not measure.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"slices"
	"strings"
	"syscall"
	"time"
)

var (
	cases   = flag.String("cases", "none,puts,spread,large,lists,txns,leases,replays,hot,dials,retries", "the cases, in order")
	length  = flag.Duration("length", 12*time.Second, "length of a case")
	warm    = flag.Duration("warm", 90*time.Second, "warm-up, in which the cases take turns")
	pause   = flag.Duration("pause", 3*time.Second, "rest before each case")
	port    = flag.Int("port", 25000, "first port; 30 are used")
	rate    = flag.Float64("rate", 150, "the polite client's requests a second")
	at      = flag.String("at", "all", "the members that the runaway calls: all, leader or follower")
	nice    = flag.Int("nice", 5, "the runaway's nice value; with much more, it gets too little time to keep its calls in flight")
	written = flag.Int64("written", 1000, "MB after which the runaway stops writing in a case")
	memory  = flag.Int("memory", 4000, "resident MB of a member at which the runaway is stopped")
	users   = flag.String("users", "", "use TLS and etcd's users, who log in with certificates or passwords")
	oneHost = flag.Bool("one-host", false, "the runaway connects from the polite client's address, so that only -users tells them apart")
	budget  = flag.Int64("budget", 0, "each member's memory budget in MiB, which a cgroup enforces if one can be made")
	outage  = flag.Bool("outage", false, "stop two members after a quarter of each case; the leader remains, unless -at is follower")
	running = flag.Bool("running", false, "use three members that already serve at -port and 10 and 20 above it, instead of a program")
	verbose = flag.Bool("v", false, "also print the errors of both clients, and each kind of request")
	asJSON  = flag.Bool("json", false, "print each case as a JSON object")
	parent  = flag.String("dir", os.TempDir(), "the folder in which the members' data lies during the run")
	keep    = flag.String("logs", "", "a folder for the members' logs, which are otherwise deleted")
	targets = flag.String("runaway", "", "internal: be only the runaway of one case, against these addresses on loopback")
	history = flag.Int64("history", 1, "internal: the revision from which the runaway's watchers replay")
)

func must(err error) {
	if err != nil {
		panic(err)
	}
}

func sleep(ctx context.Context, length time.Duration) {
	select {
	case <-ctx.Done():
	case <-time.After(length):
	}
}

// measure runs one case. The members that an outage stops continue when the flood ends.
func measure(ctx context.Context, c *cluster, name string, length time.Duration, withOutage bool) result {
	r := result{name: name, budget: c.budget}
	var from int64
	if strings.Contains(name, "replays") {
		from = c.fill(ctx, historyPrefix, historyKeys, 1)
	}
	leader, term := c.leader(ctx)
	var p *polite
	if hasPolite(name) {
		p = startPolite(ctx, c)
		defer p.close()
	}
	login := c.access.runawayLogin(ctx, c.members[0].client)

	flooding, stop := context.WithTimeout(ctx, length)
	defer stop()
	wait := startRunaway(flooding, name, addresses(leader), login, from, length)
	peak := make(chan int)
	go func() { peak <- c.peakMemory(flooding, stop) }()
	resumed := make(chan struct{})
	go func() {
		defer close(resumed)
		if withOutage {
			sleep(flooding, length/4)
			c.stopOthers(flooding, singledOut(leader))
		}
	}()
	if p != nil {
		p.load(flooding)
	}
	<-resumed
	r.runaway, r.peakMB = wait(), <-peak
	if r.recovery, r.recovered = c.awaitCalm(ctx); r.recovered {
		_, now := c.leader(ctx)
		r.elections = now - term
	}
	if p != nil {
		seen := p.finish()
		r.polite = &seen
	}
	r.exits = c.exits()
	return r
}

func run(ctx context.Context, names []string) bool {
	c := &cluster{}
	defer c.stop()
	if !*running {
		c.start(flag.Arg(0))
	}
	c.connect(ctx)
	if slices.ContainsFunc(names, hasPolite) && !c.hasList(ctx) {
		c.fill(ctx, listPrefix, listKeys, 100)
	}
	for _, warming := range []bool{true, false} {
		for _, name := range names {
			turn := *length
			if warming {
				turn = *warm / time.Duration(len(names))
			} else {
				sleep(ctx, *pause)
			}
			if turn == 0 {
				continue
			}
			r := measure(ctx, c, name, turn, *outage && !warming)
			broken := !r.recovered || r.exits != ""
			if ctx.Err() == nil && (!warming || broken) {
				r.print()
			}
			if broken {
				return false
			}
			c.tidy(ctx)
		}
	}
	return true
}

func checkOptions(names []string) error {
	for _, name := range names {
		if _, err := parseCase(name); err != nil {
			return err
		}
	}
	switch {
	case !slices.Contains([]string{"all", "leader", "follower"}, *at):
		return fmt.Errorf("invalid value %q for -at: expected all, leader or follower", *at)
	case !slices.Contains([]string{"", byCertificate, byPassword}, *users):
		return fmt.Errorf("invalid value %q for -users: expected %s or %s", *users, byCertificate, byPassword)
	case *length <= 0 || *rate <= 0 || *warm < 0 || *budget < 0:
		return errors.New("-length and -rate must be positive, and -warm and -budget must not be negative")
	case *running && (*users != "" || *budget != 0 || *outage || flag.NArg() != 0):
		return errors.New("-running cannot be used with a program, -users, -budget or -outage")
	case !*running && *targets == "" && flag.NArg() != 1:
		return errors.New("pass one program after the options, such as dist/lattice/bin/etcd")
	}
	return nil
}

func main() {
	defer func() {
		if failure := recover(); failure != nil {
			fmt.Fprintln(os.Stderr, "crowd:", failure)
			os.Exit(2)
		}
	}()
	flag.Parse()
	names := strings.Split(*cases, ",")
	must(checkOptions(names))
	if *targets != "" {
		beRunaway(names[0], strings.Split(*targets, ","))
		return
	}
	ctx, _ := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM, syscall.SIGHUP, syscall.SIGPIPE)
	ctx, cancel := context.WithTimeout(ctx, 3*time.Minute+*warm+time.Duration(len(names))*(*length+*pause+2*time.Minute))
	defer cancel()
	if !run(ctx, names) {
		os.Exit(1)
	}
}
