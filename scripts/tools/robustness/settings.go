package main

import (
	"cmp"
	"errors"
	"flag"
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"io.lattice/tools/robustness/cluster"
	"io.lattice/tools/robustness/fault"
	"io.lattice/tools/robustness/operator"
	"io.lattice/tools/robustness/resize"
	"io.lattice/tools/robustness/rogue"
)

type settings struct {
	server cluster.Server
	// controlPlane is the etcd program that keeps manifests.
	controlPlane string
	rounds       int
	// within: no round begins later; 0: all do.
	within   time.Duration
	patience time.Duration
	seed     uint64
	// nodes in a cluster at its start; 0: by the seed.
	nodes int
	dir   string
	// keep the nodes' files of all rounds.
	keep bool
	// untilBroken: the first round that breaks a promise is the last.
	untilBroken bool
	// with and without are the conditions that all clusters have, or none has. with takes precedence.
	with, without []string
	// faults and abuses are the kinds to choose from; nil allows all.
	faults, abuses []string
	// except are the kinds of faults that no round has.
	except []string
	resize resize.Choices
	// steps are the operator's procedures to choose from; nil allows all.
	steps []string
	// older is the program from which the operator upgrades each cluster, or empty.
	older string
	// status: the rounds check `lattice status` instead of what clients see.
	status bool
	// adoption: each round switches a tenant from an etcd.
	adoption bool
	// chosen has the options that ask for the same kind of rounds.
	chosen string
}

// shaping are the options that a command has to repeat to play the same rounds.
var shaping = []string{"etcd", "nodes", "faults", "except", "with", "without", "abuses", "join", "kill-at", "kill-side", "patience", "steps", "upgrade-from", "beside", "status", "adoption"}

func parse(arguments []string) (settings, error) {
	var s settings
	flags := flag.NewFlagSet("robustness", flag.ContinueOnError)
	program := flags.String("program", "", "what runs a node: a distribution's bin/lattice, or etcd")
	etcd := flags.Bool("etcd", false, "the program is etcd")
	flags.StringVar(&s.controlPlane, "control-plane", ".tools/etcd", "the etcd that keeps the manifest of clusters with groups, or that tenants follow")
	flags.IntVar(&s.rounds, "rounds", 10, "how many rounds")
	flags.DurationVar(&s.within, "within", 0, "begin no further round after this time")
	flags.DurationVar(&s.patience, "patience", cluster.Patience, "how long a membership change or any other wait may take")
	flags.Uint64Var(&s.seed, "seed", 1+rand.Uint64N(1_000_000), "seed of the first round; at random if left out")
	flags.IntVar(&s.nodes, "nodes", 0, "nodes in a cluster at its start: 1, 2, 3 or 5; by the seed if left out")
	flags.StringVar(&s.dir, "dir", ".trials/robustness", "where the nodes' files are, and what is kept of rounds that fail")
	flags.BoolVar(&s.keep, "keep", false, "keep the files of all rounds")
	flags.BoolVar(&s.untilBroken, "until-broken", false, "end with the first round that breaks a promise")
	libraries := flags.String("preload", "", "compiled disk.c and wall_clock.c, separated by a comma, for faults of disks and clocks")
	newer := flags.String("newer", "", "folder with the classes of a newer version, for upgrades")
	faults := flags.String("faults", "", "which faults there may be, separated by commas, or none; all that can be if left out")
	except := flags.String("except", "", "faults that no round has, separated by commas")
	with := flags.String("with", "", "conditions that every cluster has, separated by commas")
	without := flags.String("without", "", "conditions that no cluster has, separated by commas, or all: all that --with doesn't name")
	abuses := flags.String("abuses", "", "how the rogue tenant may misbehave, separated by commas; implies --with rogue-tenant")
	join := flags.String("join", "", "new members join as a voter or a learner; implies --with resizing")
	killAt := flags.String("kill-at", "", "steps of membership changes that all get a kill, separated by commas; implies --with resizing")
	side := flags.String("kill-side", "", "the side that those kills hit: subject, peer or both; implies --with resizing")
	steps := flags.String("steps", "", "procedures that the operator chooses from, separated by commas; implies --with operator")
	flags.StringVar(&s.older, "upgrade-from", "", "bin/lattice of an older release, with which each cluster begins; implies --with operator")
	beside := flags.String("beside", "", "bin/lattice of the previous release, which every other node runs until a fault upgrades it")
	flags.BoolVar(&s.status, "status", false, "play each kind of fault in turn, and check that lattice status names it")
	flags.BoolVar(&s.adoption, "adoption", false, "switch a tenant from an etcd in each round, with a fault at one of the steps")
	if err := flags.Parse(arguments); err != nil {
		return s, err
	}
	switch {
	case flags.NArg() > 0:
		return s, fmt.Errorf("unknown argument %q", flags.Arg(0))
	case *program == "":
		return s, errors.New("--program is missing")
	case s.status && (*etcd || *faults == "none" || *with+*without+*abuses+*join+*killAt+*side+*steps+s.older != ""):
		return s, errors.New("--status needs Lattice and some faults, and excludes all conditions")
	case s.adoption && (*etcd || s.status || *faults+*with+*without+*abuses+*join+*killAt+*side+*steps+s.older != ""):
		return s, errors.New("--adoption needs Lattice, and excludes --faults and all conditions")
	case *beside != "" && (*etcd || s.status || s.adoption):
		return s, errors.New("--beside needs Lattice, and excludes --status and --adoption")
	case s.rounds < 1:
		return s, fmt.Errorf("--rounds is %d, and has to be 1 or more", s.rounds)
	case s.patience < time.Second:
		return s, fmt.Errorf("--patience is %v, and has to be 1s or more", s.patience)
	case !slices.Contains([]int{0, 1, 2, 3, 5}, s.nodes):
		return s, fmt.Errorf("--nodes is %d, and has to be 1, 2, 3 or 5", s.nodes)
	}
	flags.Visit(func(given *flag.Flag) {
		if slices.Contains(shaping, given.Name) {
			s.chosen += fmt.Sprintf(" --%s=%s", given.Name, given.Value)
		}
	})
	var err error
	if s.dir, err = filepath.Abs(s.dir); err != nil {
		return s, err
	}
	if s.server, err = newServer(*program, *etcd, words(*libraries), words(*newer), *beside); err != nil {
		return s, err
	}
	if err := errors.Join(s.setFaults(*faults, *except), s.setResizing(*join, *killAt, *side), s.setAbuses(*abuses), s.setSteps(*steps)); err != nil {
		return s, err
	}
	if s.status {
		*with, *without, s.nodes = withBackup, "all", max(s.nodes, 3)
	}
	if s.adoption {
		*without, s.nodes = "all", cmp.Or(s.nodes, 3)
	}
	if err := s.setConditions(*with, *without); err != nil {
		return s, err
	}
	if *beside != "" {
		if slices.Contains(s.with, resizing) || slices.Contains(s.with, withOperator) {
			return s, errors.New("--beside excludes the conditions resizing and operator")
		}
		s.without = append(s.without, resizing, withOperator)
	}
	_, err = drawConditions(s, s.seed)
	return s, err
}

func newServer(program string, etcd bool, libraries, newer []string, previous string) (cluster.Server, error) {
	path, err := filepath.Abs(program)
	if err != nil || etcd {
		return cluster.Etcd{Program: path}, err
	}
	if libraries, err = absolute(libraries); err != nil {
		return nil, err
	}
	if newer, err = absolute(newer); err != nil {
		return nil, err
	}
	if previous != "" {
		previous, err = filepath.Abs(previous)
	}
	return cluster.Lattice{Launcher: path, Libraries: libraries, Newer: strings.Join(newer, ":"), Previous: previous}, err
}

func (s *settings) setFaults(list, except string) error {
	s.faults, s.except = words(list), words(except)
	if list == "none" {
		s.faults = []string{}
	}
	for _, name := range s.except {
		if slices.Contains(s.faults, name) {
			return fmt.Errorf("--faults and --except both name the fault %s", name)
		}
	}
	return known("fault", fault.Names(cluster.Setup{Server: s.server, Size: 3, Backup: true}), slices.Concat(s.faults, s.except)...)
}

func (s *settings) setResizing(join, killAt, side string) error {
	if join == "" && killAt == "" && side == "" {
		return nil
	}
	s.with = append(s.with, resizing)
	s.resize = resize.Choices{KillAt: words(killAt), Side: side}
	errs := []error{known("step", resize.Steps, s.resize.KillAt...)}
	if join != "" {
		s.resize.Join = resize.Kind("add-" + join)
		errs = append(errs, known("role", []string{"voter", "learner"}, join))
	}
	if side != "" {
		errs = append(errs, known("side", resize.Sides, side))
	}
	return errors.Join(errs...)
}

func (s *settings) setAbuses(list string) error {
	if s.abuses = words(list); s.abuses != nil {
		s.with = append(s.with, rogueTenant)
	}
	return known("abuse", rogue.Names(cluster.Setup{ControlPlane: s.controlPlane}), s.abuses...)
}

func (s *settings) setSteps(list string) error {
	if s.steps = words(list); s.steps != nil || s.older != "" {
		s.with = append(s.with, withOperator)
	}
	return known("step", operator.Procedures(), s.steps...)
}

func (s *settings) setConditions(with, without string) error {
	names := conditionNames(s.server)
	s.with = append(s.with, words(with)...)
	for _, name := range s.with {
		s.with = append(s.with, prerequisites[name]...)
	}
	others := slices.ContainsFunc(s.with, func(name string) bool { return name != withOperator })
	if slices.Contains(s.with, withOperator) && (others || s.faults != nil) {
		return errors.New("the condition operator excludes --faults and all other conditions")
	}
	if without == "all" {
		s.without = names
		return known("condition", names, s.with...)
	}
	s.without = words(without)
	for _, name := range s.without {
		if slices.Contains(s.with, name) {
			return fmt.Errorf("--without names the condition %s, which another option asks for", name)
		}
	}
	return known("condition", names, slices.Concat(s.with, s.without)...)
}

func known(what string, all []string, names ...string) error {
	for _, name := range names {
		if !slices.Contains(all, name) {
			return fmt.Errorf("unknown %s %q; there are %s", what, name, strings.Join(all, ", "))
		}
	}
	return nil
}

func absolute(paths []string) ([]string, error) {
	for i := range paths {
		var err error
		if paths[i], err = filepath.Abs(paths[i]); err != nil {
			return nil, err
		}
	}
	return paths, nil
}

// words returns the distinct words of a list that is separated by commas, or nil if it has none.
func words(list string) []string {
	var distinct []string
	for word := range strings.SplitSeq(list, ",") {
		if word != "" && !slices.Contains(distinct, word) {
			distinct = append(distinct, word)
		}
	}
	return distinct
}
