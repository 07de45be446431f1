// Package operator carries out random sequences of an operator's procedures on a cluster of two groups
// on different nodes. After each step it compares what every certificate gets with a model.
package operator

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"syscall"

	"io.lattice/tools/robustness/cluster"
	"io.lattice/tools/robustness/site"
)

const (
	first, second   = cluster.FirstGroup, cluster.SecondGroup
	changesPerRound = 4
)

var groupNames = []string{first, second}

// procedures are the steps that start processes. A round has one of them.
var procedures = map[string]func(*Operator) error{
	"drill":           (*Operator).drill,
	"promote":         (*Operator).promote,
	"prune":           (*Operator).prune,
	"restore-cluster": (*Operator).restoreCluster,
	"restore-group":   (*Operator).restoreGroup,
	"restore-earlier": (*Operator).restoreEarlier,
	"force-group":     (*Operator).forceGroup,
	"force-earlier":   (*Operator).forceEarlier,
}

// Procedures returns the names that Play accepts.
func Procedures() []string { return slices.Sorted(maps.Keys(procedures)) }

// Setup describes a cluster.
type Setup struct {
	Program string
	// Older is the program with which the cluster begins before it is upgraded, or empty.
	Older     string
	Dir       string
	GroupSize int
	Seed      uint64
}

// Step is one thing that the operator has done.
type Step struct{ Kind, Details string }

func (s Step) String() string { return strings.TrimSpace(s.Kind + " " + s.Details) }

// Operator looks after one cluster. Its choices depend only on the seeds and the model, so a seed repeats them.
type Operator struct {
	model
	site   *site.Site
	groups map[string][]*site.Node
	random *rand.Rand
	steps  []Step
}

// New prepares a cluster, without starting its nodes.
func New(setup Setup) (*Operator, error) {
	machines, err := site.New(setup.Program, setup.Dir)
	if err != nil {
		return nil, err
	}
	o := &Operator{model: newModel(), site: machines, groups: map[string][]*site.Node{}, random: rand.New(rand.NewPCG(setup.Seed, 3<<32))}
	for _, group := range groupNames {
		for range setup.GroupSize {
			o.groups[group] = append(o.groups[group], machines.Add("n"))
		}
	}
	for _, node := range o.Nodes() {
		if setup.Older != "" {
			node.Program = setup.Older
		}
		if err := node.Configure(site.Settings{First: o.groups[first], Backup: true}); err != nil {
			return nil, err
		}
	}
	return o, nil
}

func (o *Operator) String() string { return fmt.Sprintf("%d nodes, operator", len(o.Nodes())) }

// Nodes returns the nodes of both groups.
func (o *Operator) Nodes() []*site.Node { return slices.Concat(o.groups[first], o.groups[second]) }

// Close kills all nodes.
func (o *Operator) Close() error { return o.site.Close() }

// Found starts the cluster, and gives each group a customer.
func (o *Operator) Found() error {
	if err := site.Start(o.groups[first]); err != nil {
		return err
	}
	var names []string
	for _, node := range o.groups[second] {
		names = append(names, node.Name)
		if err := o.founder().AwaitAdmin("node/add", site.Fields{"id": node.Name, "raft_address": node.RaftAddress()}, nil); err != nil {
			return err
		}
	}
	return inOrder(
		func() error { return site.Start(o.groups[second]) },
		func() error {
			return o.founder().AwaitAdmin("group/create", site.Fields{"name": second, "nodes": names}, nil)
		},
		func() error { return o.create(o.newName(), first) },
		func() error { return o.create(o.newName(), second) },
		o.serve)
}

// Play plays one round with one of the allowed procedures; nil allows all. It returns the steps up to the first failure.
func (o *Operator) Play(seed uint64, allowed []string) ([]Step, error) {
	o.random, o.steps = rand.New(rand.NewPCG(seed, 4<<32)), nil
	if allowed == nil {
		allowed = Procedures()
	}
	plan := slices.Repeat([]func(*Operator) error{(*Operator).change}, changesPerRound)
	plan = slices.Insert(plan, o.random.IntN(len(plan)+1), procedures[pick(o, allowed)])
	plan = slices.Insert(plan, 1+o.random.IntN(len(plan)), (*Operator).kill)
	if o.founder().Program != o.site.Program {
		plan = slices.Insert(plan, 0, (*Operator).upgrade)
	}
	for _, step := range plan {
		if err := inOrder(func() error { return step(o) }, o.serve); err != nil {
			return o.steps, err
		}
	}
	err := o.checkBackup()
	return o.steps, err
}

// kill kills one node or all of them, and starts them again.
func (o *Operator) kill() error {
	victims, name := o.Nodes(), "all"
	if !o.oneIn(5) {
		victims = []*site.Node{o.anyNode()}
		name = victims[0].Name
	}
	o.note("kill", "%s", name)
	return whileDown(victims)
}

// whileDown kills the nodes, does some work, and starts them again.
func whileDown(nodes []*site.Node, work ...func() error) error {
	return inOrder(
		func() error { return site.End(syscall.SIGKILL, nodes...) },
		func() error { return inOrder(work...) },
		func() error { return site.Start(nodes) })
}

// inOrder calls the functions up to the first that fails.
func inOrder(parts ...func() error) error {
	for _, part := range parts {
		if err := part(); err != nil {
			return err
		}
	}
	return nil
}

func (o *Operator) note(kind, format string, arguments ...any) {
	step := Step{kind, fmt.Sprintf(format, arguments...)}
	o.steps = append(o.steps, step)
	o.site.Journal.Println("==>", step)
}

func (o *Operator) founder() *site.Node { return o.groups[first][0] }

func (o *Operator) anyNode() *site.Node { return pick(o, o.Nodes()) }

func (o *Operator) oneIn(n int) bool { return o.random.IntN(n) == 0 }

func pick[T any](o *Operator, among []T) T { return among[o.random.IntN(len(among))] }
