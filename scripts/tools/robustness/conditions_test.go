package main

import (
	"slices"
	"strings"
	"testing"
)

func parsed(t *testing.T, options string) settings {
	t.Helper()
	s, err := parse(strings.Fields("--program lattice " + options))
	if err != nil {
		t.Fatal(err)
	}
	return s
}

// clustersOf returns the conditions of the clusters of a thousand rounds.
func clustersOf(t *testing.T, s settings) []conditions {
	t.Helper()
	var all []conditions
	for seed := uint64(0); seed < 1000; seed += roundsPerCluster {
		c, err := drawConditions(s, seed)
		if err != nil {
			t.Fatal(err)
		}
		all = append(all, c)
	}
	return all
}

func TestSeedsReachEveryConditionAndSize(t *testing.T) {
	s := parsed(t, "")
	all := clustersOf(t, s)

	for _, name := range conditionNames(s.server) {
		if !slices.ContainsFunc(all, func(c conditions) bool { return c.has(name) }) {
			t.Errorf("no cluster has %s", name)
		}
	}
	for _, size := range []int{1, 2, 3, 5} {
		if !slices.ContainsFunc(all, func(c conditions) bool { return c.setup.Size == size }) {
			t.Errorf("no cluster has %d nodes", size)
		}
	}
}

func TestThePrintedOptionsGiveTheSameClusters(t *testing.T) {
	s := parsed(t, "--nodes 2 --with tls --without groups --join learner --abuses leases --faults kill,pause --keep")
	again := parsed(t, s.chosen)

	same := func(a, b conditions) bool {
		return a.String() == b.String() && slices.Equal(a.faults, b.faults) && slices.Equal(a.abuses, b.abuses)
	}
	if !slices.EqualFunc(clustersOf(t, s), clustersOf(t, again), same) || again.resize.Join != s.resize.Join {
		t.Errorf("%q gives other clusters", s.chosen)
	}
}

func TestOptionsDecideTheConditions(t *testing.T) {
	for _, c := range clustersOf(t, parsed(t, "--without all --with tls --kill-at fetching")) {
		if !slices.Equal(c.names, []string{withTLS, resizing}) {
			t.Fatalf("a cluster has %v", c)
		}
	}
}

func TestEveryClusterWithAWorkloadIsFloodedAndKeepsItsOtherConditions(t *testing.T) {
	flooded, calm := clustersOf(t, parsed(t, "--without operator")), clustersOf(t, parsed(t, "--without operator,flood"))

	for i, c := range flooded {
		if !slices.Equal(c.names, append(calm[i].names, withFlood)) {
			t.Fatalf("a cluster has %v with the flood, and %v without it", c, calm[i])
		}
	}
}

func TestANamedFaultGetsClustersThatAllowIt(t *testing.T) {
	for _, c := range clustersOf(t, parsed(t, "--faults exchange")) {
		if c.has(resizing) || c.has(groups) || c.has(moves) || !slices.Equal(c.faults, []string{"exchange"}) {
			t.Fatalf("a cluster has %v and the faults %v", c, c.faults)
		}
	}
}

func TestRelaysGetThreeFixedNodesWithMovesAndKeepTheirDisks(t *testing.T) {
	for _, c := range clustersOf(t, parsed(t, "--with relays")) {
		if !c.has(moves) || c.has(resizing) || c.has(groups) || c.setup.Size != 3 || slices.Contains(c.faults, "lost-disk") {
			t.Fatalf("a cluster has %v and the faults %v", c, c.faults)
		}
	}
}

func TestOnlyGroupsWithThreeVotersAreDamaged(t *testing.T) {
	for _, c := range clustersOf(t, parsed(t, "--preload disk.so --faults flipped-bit,bad-sector")) {
		if c.has(resizing) || c.has(relays) || c.setup.Size < 3 {
			t.Fatalf("a cluster has %v and the faults %v", c, c.faults)
		}
	}
}

func TestNoClusterGetsAnExceptedFault(t *testing.T) {
	for _, c := range clustersOf(t, parsed(t, "--without operator --except kill")) {
		if slices.Contains(c.faults, "kill") || !slices.Contains(c.faults, "pause") {
			t.Fatalf("a cluster has the faults %v", c.faults)
		}
	}
}

func TestWrongOptionsAreRefused(t *testing.T) {
	for options, message := range map[string]string{
		"--with fog":                              `unknown condition "fog"`,
		"--etcd --with groups":                    `unknown condition "groups"`,
		"--etcd --with backup":                    `unknown condition "backup"`,
		"--without backup --faults backup-outage": "no cluster fits",
		"--with tls --without tls":                "--without names the condition tls",
		"--with users,resizing":                   "no cluster fits",
		"--nodes 1 --faults lost-disk":            "no cluster fits",
		"--with moves,resizing":                   "no cluster fits",
		"--with relays,groups":                    "no cluster fits",
		"--with relays --nodes 2":                 "no cluster fits",
		"--with relays --without moves":           "--without names the condition moves",
		"--with aged-logs --without groups":       "--without names the condition groups",
		"--with operator,tls":                     "operator excludes",
		"--steps drill --faults kill":             "operator excludes",
		"--etcd --with operator":                  `unknown condition "operator"`,
		"--adoption --with tls":                   "--adoption needs Lattice",
		"--beside old --join voter":               "--beside excludes",
		"--steps nap":                             `unknown step "nap"`,
		"--except fog":                            `unknown fault "fog"`,
		"--faults kill --except kill":             "both name the fault kill",
		"--nodes 4":                               "--nodes is 4",
		"--kill-at noon":                          `unknown step "noon"`,
		"--kill-side left":                        `unknown side "left"`,
		"--join guest":                            `unknown role "guest"`,
		"--abuses noise":                          `unknown abuse "noise"`,
	} {
		_, err := parse(strings.Fields("--program lattice " + options))
		if err == nil || !strings.Contains(err.Error(), message) {
			t.Errorf("%s: %v", options, err)
		}
	}
}
