package main

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"io.lattice/tools/robustness/cluster"
	"io.lattice/tools/robustness/fault"
	"io.lattice/tools/robustness/rogue"
	"io.lattice/tools/robustness/wire"
	"io.lattice/tools/robustness/workload"
)

// The conditions under which a cluster may live.
const (
	users          = "users"
	withTLS        = "tls"
	longLog        = "long-log"
	slowLinks      = "slow-links"
	smallHeap      = "small-heap"
	largeStore     = "large-store"
	resizing       = "resizing"
	tenants        = "tenants"
	groups         = "groups"
	rogueTenant    = "rogue-tenant"
	withBackup     = "backup"
	moves          = "moves"
	relays         = "relays"
	lateBytes      = "late-bytes"
	dialFaults     = "dial-faults"
	agedLogs       = "aged-logs"
	manyProcessors = "many-processors"
	delayedLinks   = "delayed-links"
	// withFlood is not drawn: every cluster with a workload has it, unless the options leave it out.
	withFlood = "flood"
	// withOperator replaces the workload and the faults, so it excludes all other conditions.
	withOperator = "operator"
)

// conditionKind has the percentage of clusters that get a condition, and whether etcd can have it.
type conditionKind struct {
	name    string
	percent int
	etcd    bool
}

var conditionKinds = []conditionKind{
	{users, 50, true},
	{withTLS, 35, true},
	{longLog, 30, true},
	{slowLinks, 30, true},
	{smallHeap, 40, false},
	{largeStore, 12, false},
	{resizing, 45, false},
	{tenants, 20, false},
	{groups, 25, false},
	{rogueTenant, 25, false},
	{withBackup, 30, false},
	{moves, 50, false},
	{relays, 50, false},
}

// furtherKinds are drawn from a source of their own, so that a recorded seed keeps its other conditions.
var furtherKinds = []conditionKind{
	{lateBytes, 40, true},
	{dialFaults, 30, true},
	{agedLogs, 100, false},
	{manyProcessors, 25, false},
	{delayedLinks, 30, true},
}

// prerequisites has the conditions that another one needs.
var prerequisites = map[string][]string{
	relays:   {moves},
	agedLogs: {groups, longLog, smallHeap},
}

const (
	megabyte = 1_000_000
	// smallBallastBytes make the transfer to a new member long enough to be interrupted.
	smallBallastBytes = 24 * megabyte
	// transfersMax is how often the ballast may have to cross a slow link before all nodes serve.
	transfersMax = 4
	// A delayed link takes from linkDelayMin to 32 times as long in each direction.
	linkDelayMin       = 500 * time.Microsecond
	linkDelayDoublings = 5
	// drawsMax is far more than it takes to meet options that can be met.
	drawsMax = 1000
	// operatorPercent of the clusters get an operator, unless an option asks for something else.
	operatorPercent = 15
)

// conditions describe a cluster for its whole life.
type conditions struct {
	names []string
	setup cluster.Setup
	// checked is the number of tenants, from the first on, that have a workload and a history.
	checked      int
	ballastBytes int64
	// linkRate is in bytes per second; 0 is no limit.
	linkRate int
	// delaySeed chooses the delays of the links, if they have any.
	delaySeed uint64
	// faults and abuses are the kinds that the rounds choose from.
	faults, abuses []string
}

// conditionNames returns the conditions that a server can have.
func conditionNames(server cluster.Server) []string {
	_, etcd := server.(cluster.Etcd)
	names := []string{withFlood}
	for _, kind := range slices.Concat(conditionKinds, furtherKinds) {
		if kind.etcd || !etcd {
			names = append(names, kind.name)
		}
	}
	if !etcd {
		names = append(names, withOperator)
	}
	return names
}

// drawConditions chooses the conditions of the cluster to which a round's seed belongs.
func drawConditions(s settings, seed uint64) (conditions, error) {
	if hasOperator(s, seed) {
		return conditions{names: []string{withOperator}}, nil
	}
	random := rand.New(rand.NewPCG(seed/roundsPerCluster, 1<<32))
	further := rand.New(rand.NewPCG(seed/roundsPerCluster, 3<<32))
	for range drawsMax {
		if c := newConditions(s, random, further); c.meet(s) {
			return c, nil
		}
	}
	return conditions{}, errors.New("no cluster fits these options: resizing excludes users and moves, relays need three nodes " +
		"and exclude groups, and some faults and abuses need a certain cluster (docs/testing.md)")
}

func hasOperator(s settings, seed uint64) bool {
	if len(s.with) > 0 || s.faults != nil || s.nodes != 0 {
		return slices.Contains(s.with, withOperator)
	}
	drawn := rand.New(rand.NewPCG(seed/roundsPerCluster, 2<<32)).IntN(100) < operatorPercent
	return drawn && slices.Contains(conditionNames(s.server), withOperator) && !slices.Contains(s.without, withOperator)
}

func drawNames(s settings, random *rand.Rand, kinds []conditionKind) []string {
	var names []string
	for _, kind := range kinds {
		drawn := random.IntN(100) < kind.percent && slices.Contains(conditionNames(s.server), kind.name)
		if slices.Contains(s.with, kind.name) || drawn && !slices.Contains(s.without, kind.name) {
			names = append(names, kind.name)
		}
	}
	return names
}

func newConditions(s settings, random, further *rand.Rand) conditions {
	c := conditions{names: slices.Concat(drawNames(s, random, conditionKinds), drawNames(s, further, furtherKinds))}
	if slices.Contains(s.with, withFlood) || !slices.Contains(s.without, withFlood) {
		c.names = append(c.names, withFlood)
	}
	if c.has(resizing) {
		c.drop(s, users, moves)
	}
	for name, needed := range prerequisites {
		if slices.ContainsFunc(needed, func(other string) bool { return !c.has(other) }) {
			c.drop(s, name)
		}
	}
	if c.has(groups) {
		c.drop(s, relays)
	}
	c.setup = cluster.Setup{
		Server: s.server, Size: []int{3, 3, 5}[random.IntN(3)],
		TLS: c.has(withTLS), SmallHeap: c.has(smallHeap), LongLog: c.has(longLog), Backup: c.has(withBackup),
		Moves: c.has(moves), Relays: c.has(relays), AgedLogs: c.has(agedLogs), ManyProcessors: c.has(manyProcessors),
	}
	if c.has(resizing) {
		c.setup.Size, c.setup.Spares = []int{1, 1, 2}[random.IntN(3)], roundsPerCluster
		c.ballastBytes = smallBallastBytes
	}
	if c.has(largeStore) {
		c.setup.Size = min(c.setup.Size, 3)
		c.ballastBytes = (200 + random.Int64N(101)) * megabyte
	}
	if c.has(moves) || c.has(agedLogs) {
		c.setup.Size = min(c.setup.Size, 3)
	}
	if s.nodes != 0 {
		c.setup.Size = s.nodes
	}
	if c.has(slowLinks) {
		c.linkRate = (3 + random.IntN(6)) * megabyte
	}
	if c.has(delayedLinks) {
		c.delaySeed = further.Uint64()
	}
	if c.has(groups) {
		c.setup.ControlPlane = s.controlPlane
	}
	c.addTenants(random)
	if s.adoption {
		c.setup.Source = s.controlPlane
		c.setup.TenantSpecs = append(c.setup.TenantSpecs, adoptingTenants()...)
	}
	c.faults = slices.DeleteFunc(allowed(fault.Names(c.setup), s.faults), func(name string) bool { return slices.Contains(s.except, name) })
	if c.has(rogueTenant) {
		c.abuses = allowed(rogue.Names(c.setup), s.abuses)
	}
	return c
}

// drop takes conditions away, unless the options ask for them.
func (c *conditions) drop(s settings, names ...string) {
	c.names = slices.DeleteFunc(c.names, func(name string) bool { return slices.Contains(names, name) && !slices.Contains(s.with, name) })
}

func (c *conditions) addTenants(random *rand.Rand) {
	specs := []cluster.TenantSpec{{Name: cluster.DefaultTenant, Group: cluster.FirstGroup}}
	if c.has(tenants) {
		specs = append(specs, cluster.TenantSpec{Name: "neighbor", Group: cluster.FirstGroup})
	}
	if c.has(groups) {
		specs = append(specs,
			cluster.TenantSpec{Name: "second", Group: cluster.SecondGroup}, cluster.TenantSpec{Name: "third", Group: cluster.ThirdGroup})
	}
	c.checked = len(specs)
	if c.ballastBytes > 0 {
		specs = append(specs, cluster.TenantSpec{Name: cluster.BallastTenant, Group: cluster.FirstGroup})
	}
	if c.has(withBackup) || c.has(moves) {
		specs = append(specs, cluster.TenantSpec{Name: workload.SweeperTenant, Group: cluster.FirstGroup})
	}
	if c.has(rogueTenant) {
		specs = append(specs, rogue.Spec(random))
	}
	c.setup.TenantSpecs = specs
}

// allowed returns the possible names that are wanted. A nil list wants all.
func allowed(possible, wanted []string) []string {
	return slices.DeleteFunc(possible, func(name string) bool { return wanted != nil && !slices.Contains(wanted, name) })
}

// meet reports whether the conditions go together and allow all faults and abuses that the options name.
// A learner lets nobody log in, so users and resizing don't go together. Resizing expects each
// tenant in its first group, so it excludes moves too.
func (c conditions) meet(s settings) bool {
	if c.has(resizing) && (c.has(users) || c.has(moves)) || c.has(relays) && (c.has(groups) || c.setup.Size < 3) {
		return false
	}
	if s.status && len(c.faults) == 0 {
		return false
	}
	return len(c.faults) >= len(s.faults) && len(c.abuses) >= len(s.abuses)
}

func (c conditions) has(name string) bool { return slices.Contains(c.names, name) }

// shape gives the links between the nodes their rate and their delay. Each link has a delay of its own, so that one
// follower may know what another one does not.
func (c conditions) shape(network *wire.Wire) {
	random := rand.New(rand.NewPCG(c.delaySeed, 0))
	for _, link := range network.BetweenNodes() {
		condition := wire.Condition{BytesPerSecond: c.linkRate}
		if c.has(delayedLinks) {
			condition.Delay = linkDelayMin << random.IntN(linkDelayDoublings+1)
		}
		network.Begin(condition, link)
	}
}

// transferTime is the time that a slow link adds to a recovery.
func (c conditions) transferTime() time.Duration {
	if c.linkRate == 0 {
		return 0
	}
	return time.Duration(transfersMax*c.ballastBytes/int64(c.linkRate)) * time.Second
}

func (c conditions) String() string {
	described := []string{fmt.Sprintf("%d nodes", c.setup.Size)}
	for _, name := range c.names {
		switch name {
		case largeStore:
			name += fmt.Sprintf(" (%d MB)", c.ballastBytes/megabyte)
		case slowLinks:
			name += fmt.Sprintf(" (%d MB/s)", c.linkRate/megabyte)
		}
		described = append(described, name)
	}
	return strings.Join(described, ", ")
}
