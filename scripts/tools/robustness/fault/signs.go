package fault

import (
	"context"
	"errors"
	"math/rand/v2"
	"regexp"
	"strings"
	"time"

	"io.lattice/tools/robustness/cluster"
)

const (
	silence = `Node VICTIM (does not respond|has not responded)|no report from VICTIM|No endpoint responds`
	badLink = `Node VICTIM (is sick|runs, but cannot|gets no response)|no response from .*VICTIM|` + silence
	lateOne = `round trips? between .*VICTIM`
	slowOne = `Node VICTIM is sick: its disk|(disk of|fsyncs on) node VICTIM`
	// The repair of a small store is usually complete before the next look.
	damagedOne = `Node VICTIM (has a|repaired its) damaged store`
)

// signs has, for each kind of fault, the findings of `lattice status` that name it.
var signs = map[string]string{
	"kill": silence, "pause": silence, "power-cut": silence, "lost-disk": silence, "failing-disk": silence,
	"partition": badLink, "lone-leader": badLink, "one-way": badLink, "cut-link": badLink,
	"loss":          lateOne + "|" + badLink,
	"delay":         lateOne,
	"slow-disk":     slowOne,
	"hung-disk":     slowOne,
	"full-disk":     `Node VICTIM has only .* free|` + silence,
	"starvation":    `Node VICTIM is sick: its process is paused`,
	"relapses":      slowOne + "|" + badLink,
	"clock":         `clock of node VICTIM`,
	"exchange":      silence,
	"upgrade":       `different builds`,
	"backup-outage": `The backup of tenant \S+ fails`,
	"flipped-bit":   damagedOne,
	"bad-sector":    damagedOne,
}

// Noticeable draws a fault of one kind that exceeds the limits of `lattice status`.
func Noticeable(random *rand.Rand, size int, name string) Fault {
	drawn := choose(random, []string{name}).make(random, size)
	lasting := drawn
	if recurring, recurs := drawn.(*intermittent); recurs {
		lasting = recurring.Fault
	}
	switch f := lasting.(type) {
	case *network:
		if name == "delay" {
			f.condition.Delay = max(f.condition.Delay, 60*time.Millisecond)
		}
	case *badDisk:
		if f.name == "slow-disk" {
			f.spoil = func(n *cluster.Node) error { return n.Disk.Slow((200 * time.Millisecond).Microseconds()) }
		}
	case *clock:
		if f.ahead.Abs() < time.Minute {
			f.ahead = time.Minute
		}
	case *Damage:
		// A table may be compacted away unnoticed.
		if f.preferred == tables {
			f.preferred = manifests
		}
		f.restarts, f.killAfter = false, 0
	case *upgrade:
		f.count = 1
		return rolledBack{f}
	}
	return drawn
}

// rolledBack is an upgrade of one node that ends with its return to the former version.
type rolledBack struct{ *upgrade }

func (r rolledBack) End(ctx context.Context, c *cluster.Cluster) error { return r.Begin(ctx, c) }

// Sign returns the findings that name a fault which has begun.
func Sign(f Fault) *regexp.Regexp {
	sign, known := signs[f.Name()]
	if !known {
		panic("the fault " + f.Name() + " has no sign")
	}
	if recurring, recurs := f.(*intermittent); recurs {
		f = recurring.Fault
	}
	var names []string
	if aimed, is := f.(interface{ nodes() []*cluster.Node }); is {
		for _, node := range aimed.nodes() {
			names = append(names, node.Name, regexp.QuoteMeta(node.Address()))
		}
	}
	return regexp.MustCompile(strings.ReplaceAll(sign, "VICTIM", "("+strings.Join(names, "|")+")"))
}

// While lets a fault last until look has returned.
func While(ctx context.Context, c *cluster.Cluster, f Fault, look func() error) error {
	if err := f.Begin(ctx, c); err != nil {
		return err
	}
	looked := make(chan error, 1)
	go func() { looked <- look() }()
	var err error
	for recurring, recurs := f.(*intermittent); recurs && len(looked) == 0; {
		time.Sleep(recurring.on)
		err = errors.Join(err, f.End(ctx, c))
		time.Sleep(recurring.off)
		err = errors.Join(err, f.Begin(ctx, c))
	}
	return errors.Join(err, <-looked, f.End(ctx, c))
}
