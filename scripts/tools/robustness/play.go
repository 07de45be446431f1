package main

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"io.lattice/tools/robustness/cluster"
	"io.lattice/tools/robustness/rogue"
	"io.lattice/tools/robustness/workload"
)

// roundsPerCluster is how many rounds a cluster lives, so that it gets a history. The first of their
// seeds is a multiple of this number.
const roundsPerCluster = 5

// subject is a cluster on which rounds are played.
type subject interface {
	fmt.Stringer
	size() int
	start(ctx context.Context) error
	play(s settings, seed uint64) *result
	// end kills the nodes, and removes their files unless they are to be looked at.
	end(keep bool) error
}

// origin is what the seed of its first round decides about a cluster.
type origin struct {
	// first is the seed of its first round.
	first      uint64
	dir        string
	conditions conditions
}

// life is a cluster under a workload, with all that has been seen of it.
type life struct {
	origin
	cluster *cluster.Cluster
	// ballast is nil if the cluster has none.
	ballast *cluster.Ballast
	ledgers []*ledger
	// sweeper is the ledger of workload.SweeperTenant, or nil if the cluster has neither a backup nor moves.
	sweeper *ledger
}

// play runs all rounds. A cluster in which a promise was broken is left, with its files.
func play(s settings) (*total, error) {
	t := newTotal(s)
	fmt.Printf("%s, %d rounds from seed %d on, files in %s\n", t.product, s.rounds, s.seed, s.dir)
	var o origin
	var l subject
	for i := range s.rounds {
		if s.within != 0 && time.Since(t.began) > s.within {
			break
		}
		seed := s.seed + uint64(i)
		if l != nil && seed%roundsPerCluster == 0 {
			if err := l.end(s.keep); err != nil {
				return t, err
			}
			l = nil
		}
		r := &result{seed: seed}
		if l == nil {
			var err error
			if o, err = drawOrigin(s, seed); err != nil {
				return t, err
			}
			if l, err = begin(s, o); err != nil {
				return t, err
			}
			fmt.Println("new cluster:", l)
			r.nodes = l.size()
			r.failed(l.start(context.Background()))
		}
		if len(r.violations) == 0 {
			r = l.play(s, seed)
		}
		t.add(r, o.conditions)
		fmt.Println(r)
		if len(r.violations) > 0 {
			fmt.Printf("  files: %s\n  again: scripts/robustness --rounds %d --seed %d%s\n", o.dir, seed-o.first+1, o.first, s.chosen)
			if err := errors.Join(r.save(o.dir), l.end(true)); err != nil {
				return t, err
			}
			l = nil
			if s.untilBroken {
				break
			}
		}
	}
	if l != nil {
		return t, l.end(s.keep)
	}
	return t, nil
}

func drawOrigin(s settings, seed uint64) (o origin, err error) {
	o.first = seed
	if o.conditions, err = drawConditions(s, seed); err == nil {
		o.dir, err = newDir(filepath.Join(s.dir, fmt.Sprintf("%s-%d", s.server.Name(), seed)))
	}
	return o, err
}

// begin sets up a cluster, without starting its nodes.
func begin(s settings, o origin) (_ subject, err error) {
	if o.conditions.has(withOperator) {
		return newOperated(s, o)
	}
	l := &life{origin: o}
	if l.cluster, err = cluster.New(l.conditions.setup, l.dir); err != nil {
		return nil, err
	}
	for _, tenant := range l.cluster.Tenants[:l.conditions.checked] {
		l.ledgers = append(l.ledgers, newLedger(tenant))
	}
	if tenant := l.cluster.Tenant(workload.SweeperTenant); tenant != nil {
		l.sweeper = newLedger(tenant)
	}
	if s.status {
		return diagnosed{l}, nil
	}
	if s.adoption {
		return adopting{l}, nil
	}
	return l, nil
}

func (l *life) String() string { return l.conditions.String() }

func (l *life) size() int { return len(l.cluster.Nodes) }

// start starts the nodes and establishes the conditions. The links become slow only when the data is there.
func (l *life) start(ctx context.Context) error {
	c := l.cluster
	err := c.Recover(ctx, c.Tenants)
	if err == nil {
		err = c.Divide(ctx)
	}
	if err == nil && l.conditions.has(agedLogs) {
		err = c.Age(ctx)
	}
	if err == nil && l.conditions.has(users) {
		err = c.Tenants[0].Secure(ctx)
	}
	if err == nil && l.conditions.has(rogueTenant) {
		err = rogue.Prepare(ctx, c)
	}
	if err == nil && l.conditions.ballastBytes > 0 {
		l.ballast, err = c.LoadBallast(ctx, l.conditions.ballastBytes)
	}
	l.conditions.shape(c.Wire)
	return err
}

// newDir makes a directory with a number behind its name if another run has left its files there.
func newDir(name string) (string, error) {
	if err := os.MkdirAll(filepath.Dir(name), 0o755); err != nil {
		return "", err
	}
	dir := name
	for next := 2; ; next++ {
		if err := os.Mkdir(dir, 0o755); !errors.Is(err, fs.ErrExist) {
			return dir, err
		}
		dir = fmt.Sprintf("%s.%d", name, next)
	}
}

func (l *life) end(keep bool) error {
	for _, each := range l.ledgers {
		each.follow(nil)
	}
	if keep {
		return errors.Join(l.cluster.Keep(), l.cluster.Close())
	}
	return errors.Join(l.cluster.Close(), os.RemoveAll(l.dir))
}
