package cluster

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
)

const clusterName = "robustness"

// Lattice runs the program that Launcher names.
type Lattice struct {
	Launcher string
	// Libraries are the compiled preload/disk.c and lattice-it's wall_clock.c, or none.
	Libraries []string
	// Newer is a folder with the classes by which the next version differs; empty if there is none.
	Newer string
	// Previous is the launcher of the previous release, or empty. Nodes then run it until they are upgraded to Launcher.
	Previous string
}

// Name of the product.
func (l Lattice) Name() string { return "Lattice" }

// Prepare writes the node's configuration.
func (l Lattice) Prepare(node *Node, c *Cluster) error {
	security := "insecure = true"
	if c.TLS {
		chain, key, ca := TLSFiles(node.Dir)
		security = fmt.Sprintf("tls_chain_path = %q\ntls_key_path = %q\nclient_ca_path = %q", chain, key, ca)
	}
	logLength := "snapshot_threshold_entries = 100\nlog_retained_entries = 10"
	if c.LongLog {
		logLength = ""
	}
	text := fmt.Sprintf(`[cluster]
name = %q
node_id = %q
raft_bind = %q
client_urls = [%q]
%s
[listeners.grpc]
bind = %q
%s

[paths]
data_dir = %q
wal_dir = %q

[raft]
# A leader that is cut off often learns it only when there has been another one for a while.
election_timeout_min_ms = 500
election_timeout_max_ms = 2500
segment_size_bytes = %d
%s

[auth]
bcrypt_cost = 4

[limits]
watch_progress_interval_ms = 500

[telemetry]
metrics_bind = "%s:%d"
json_logs = false
slow_request_ms = 0
`, clusterName, node.Name, node.peerAddress(), node.Endpoint(), membersAndTenants(node, c), node.Address(), security,
		l.dataDir(node), node.walDir(), c.segmentBytes(), logLength, node.Host, metricsPort)
	if c.listsIdentities() {
		text += "\n[tenants]\ndefault_tenant_open = false\n"
	}
	if c.Backup {
		text += fmt.Sprintf("\n[backup]\nto = %q\ninterval = %q\n", c.BackupDir(), BackupInterval)
	}
	if c.Source != "" {
		text += c.sourceSection()
	}
	return os.WriteFile(l.config(node), []byte(text), 0o644)
}

// listsIdentities says whether each tenant lists its name as an identity, which needs TLS and a closed cluster.
func (c *Cluster) listsIdentities() bool { return c.TLS && len(c.Tenants) > 1 }

// segmentBytes is the default for aged logs, and otherwise the minimum.
func (c *Cluster) segmentBytes() int {
	if c.AgedLogs {
		return 8 << 20
	}
	return 4 << 20
}

// membersAndTenants returns the end of the table [cluster], and the tables that go with it.
func membersAndTenants(node *Node, c *Cluster) string {
	if c.plane != nil {
		return fmt.Sprintf("\n[control_plane]\nmode = \"clustor\"\nendpoints = [%q]\n", c.plane.endpoint)
	}
	peers := make([]string, len(c.Nodes))
	for i, peer := range c.Nodes {
		peers[i] = fmt.Sprintf("%q", peer.Name+"="+peer.peerAddress())
	}
	state := "new"
	if node.joining {
		state = "existing"
	}
	text := fmt.Sprintf("peers = [%s]\ninitial_state = %q\n", strings.Join(peers, ", "), state)
	if c.listsIdentities() {
		text += fmt.Sprintf("\n[tenants.tenant.%s]\nidentities = [%[1]q]\n", DefaultTenant)
	}
	for _, t := range c.Tenants[1:] {
		text += fmt.Sprintf("\n[tenants.tenant.%s]\n", t.Name)
		if c.listsIdentities() {
			text += fmt.Sprintf("identities = [%q]\n", t.Name)
		}
		if t.QuotaBytes != 0 {
			text += fmt.Sprintf("backend_quota_bytes = %d\nqps_limit = %d\n", t.QuotaBytes, t.RequestsPerSecond)
		}
	}
	return text
}

func (l Lattice) config(node *Node) string { return filepath.Join(node.Dir, "lattice.toml") }

func (l Lattice) dataDir(node *Node) string { return filepath.Join(node.Disk.Data, "data") }

func (n *Node) walDir() string { return filepath.Join(n.Disk.Data, "wal") }

// JavaOptions are for all of a cluster's processes. What they cost is their start, so they compile little.
func JavaOptions(smallHeap bool) string {
	heap := "-Xmx400m -XX:+UseSerialGC"
	if smallHeap {
		// What fits into a heap depends on the collector, so these nodes keep the distribution's.
		heap = "-Xmx128m"
	}
	return "-Xms64m " + heap + " -XX:TieredStopAtLevel=1 " + os.Getenv("LATTICE_JAVA_OPTS")
}

// tool prepares one of the program's other commands.
func (l Lattice) tool(ctx context.Context, c *Cluster, arguments ...string) *exec.Cmd {
	command := exec.CommandContext(ctx, l.Launcher, arguments...)
	command.Env = append(os.Environ(), "LATTICE_JAVA_OPTS="+JavaOptions(c.SmallHeap))
	return command
}

// Command runs a node as the distribution does.
func (l Lattice) Command(node *Node, c *Cluster) (arguments, environment []string) {
	options := JavaOptions(c.SmallHeap)
	if c.ManyProcessors {
		options += " -XX:ActiveProcessorCount=64"
	}
	launcher := l.Launcher
	if l.Mixed() && !node.newer {
		launcher = l.Previous
	} else if !l.Mixed() && node.newer {
		// A distribution reads only its own variable, and the plain JVM of the tests only Java's.
		// A class cache would supply the original class.
		newer := "-XX:AOTMode=off -Xbootclasspath/a:" + l.Newer
		options += " " + newer
		environment = []string{"JAVA_TOOL_OPTIONS=" + newer}
	}
	environment = append(environment, "LATTICE_JAVA_OPTS="+options)
	if c.SmallHeap && !c.TLS {
		// Without certificates, the node cannot tell the rogue's 3,000 connections from those of the other clients.
		environment = append(environment, "LATTICE_LISTENERS_GRPC_MAX_CONNECTIONS=4000")
	}
	return []string{launcher, "start", "--config", l.config(node)}, environment
}

// SharedStreams is true, as for any etcd.
func (l Lattice) SharedStreams() bool { return true }

// Preloads are the Libraries.
func (l Lattice) Preloads() []string { return l.Libraries }

// Upgrades is true if there are classes for it, or a previous release.
func (l Lattice) Upgrades() bool { return l.Newer != "" || l.Mixed() }

// Mixed is true if there is a previous release.
func (l Lattice) Mixed() bool { return l.Previous != "" }

// Rejoins is true.
func (l Lattice) Rejoins() bool { return true }
