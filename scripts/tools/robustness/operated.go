package main

import (
	"context"
	"errors"
	"os"
	"time"

	"io.lattice/tools/robustness/cluster"
	"io.lattice/tools/robustness/operator"
)

// operated is a cluster whose rounds consist of an operator's steps.
type operated struct {
	*operator.Operator
	dir string
}

func newOperated(s settings, o origin) (subject, error) {
	created, err := operator.New(operator.Setup{
		Program: s.server.(cluster.Lattice).Launcher, Older: s.older, Dir: o.dir, GroupSize: max(s.nodes, 1), Seed: o.first,
	})
	return operated{created, o.dir}, err
}

func (o operated) size() int { return len(o.Nodes()) }

func (o operated) start(context.Context) error { return o.Found() }

func (o operated) play(s settings, seed uint64) *result {
	began := time.Now()
	steps, err := o.Play(seed, s.steps)
	r := &result{seed: seed, nodes: o.size(), steps: steps, took: time.Since(began)}
	r.failed(err)
	return r
}

func (o operated) end(keep bool) error {
	if keep {
		return o.Close()
	}
	return errors.Join(o.Close(), os.RemoveAll(o.dir))
}
