package site

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"

	"io.lattice/tools/robustness/cluster"
)

const clientPort, raftPort, metricsPort = ":25000", ":25001", ":25002"

// Node is a machine with an address of its own. Any goroutine may call it while one starts and stops it.
type Node struct {
	Name    string
	Program string

	site      *Site
	host, dir string
	process   atomic.Pointer[cluster.Process]
	// transports has an *http.Transport for each Caller without a tenant.
	transports sync.Map
}

// Settings are what the nodes' configurations differ in.
type Settings struct {
	// First are the members of the first group. Any other node joins them.
	First []*Node
	// Backup turns the continuous backup on, and Open admits identities that were never listed.
	Backup, Open bool
}

// Add returns a new machine, whose name is the prefix and a number. It needs Configure.
func (s *Site) Add(prefix string) *Node {
	number := len(s.nodes) + 1
	name := fmt.Sprint(prefix, number)
	n := &Node{Name: name, Program: s.Program, site: s, host: fmt.Sprint("127.0.1.", number), dir: filepath.Join(s.dir, name)}
	s.nodes = append(s.nodes, n)
	return n
}

// Configure writes the node's certificate and configuration.
func (n *Node) Configure(settings Settings) error {
	var peers, addresses []string
	for _, member := range settings.First {
		peers = append(peers, member.Name+"="+member.RaftAddress())
		addresses = append(addresses, member.RaftAddress())
	}
	role, members := "join", addresses
	if slices.Contains(settings.First, n) {
		role, members = "peers", peers
	}
	chain, key, ca := cluster.TLSFiles(n.dir)
	text := fmt.Sprintf(`[cluster]
name = "production"
node_id = %q
raft_bind = %q
%s = ["%s"]

[listeners.grpc]
bind = %q
tls_chain_path = %q
tls_key_path = %q
client_ca_path = %q

[paths]
data_dir = "disk/data"
wal_dir = "disk/wal"

[raft]
segment_size_bytes = 4194304

[telemetry]
metrics_bind = %q
json_logs = false
`, n.Name, n.RaftAddress(), role, strings.Join(members, `", "`), n.host+clientPort, chain, key, ca, n.host+metricsPort)
	if settings.Backup {
		text += fmt.Sprintf("\n[backup]\nto = %q\ninterval = %q\n", n.site.Backup(), cluster.BackupInterval)
	}
	text += fmt.Sprintf("\n[admin]\nidentities = [%q]\n\n[tenants]\ndefault_tenant_open = %t\n", Administrator, settings.Open)
	return errors.Join(os.MkdirAll(n.dir, 0o755), n.site.authority.Equip(n.dir, n.Name, n.host), os.WriteFile(n.config(), []byte(text), 0o644))
}

// RaftAddress is where the other nodes reach this one.
func (n *Node) RaftAddress() string { return n.host + raftPort }

// Disk is the directory with all that the node stores.
func (n *Node) Disk() string { return filepath.Join(n.dir, "disk") }

// DataDir is the node's paths.data_dir.
func (n *Node) DataDir() string { return filepath.Join(n.Disk(), "data") }

func (n *Node) endpoint() string { return "https://" + n.host + clientPort }

func (n *Node) config() string { return filepath.Join(n.dir, "lattice.toml") }

func (n *Node) log() string { return filepath.Join(n.dir, "log") }

func (n *Node) survived() error { return n.process.Load().Survived(n.Name, n.log()) }

// Start starts the nodes together, and waits until they are ready.
func Start(nodes []*Node, options ...string) error {
	for _, n := range nodes {
		arguments := append([]string{n.Program, "start", "--config", n.config()}, options...)
		process, err := cluster.StartProcess(arguments, []string{javaOptions()}, n.log())
		if err != nil {
			return err
		}
		n.process.Store(process)
	}
	for _, n := range nodes {
		err := n.site.Await(func(ctx context.Context) error {
			return n.Call(ctx, Caller{Identity: Administrator}, "/readyz", nil, nil)
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// End sends a signal to each node, and waits for its end. It fails if one has already ended by itself.
func End(signal syscall.Signal, nodes ...*Node) error {
	var errs []error
	for _, n := range nodes {
		errs = append(errs, n.process.Load().End(signal), n.survived())
	}
	return errors.Join(errs...)
}

// Lose kills the nodes, and empties their disks.
func Lose(nodes ...*Node) error {
	errs := []error{End(syscall.SIGKILL, nodes...)}
	for _, n := range nodes {
		errs = append(errs, os.RemoveAll(n.Disk()))
	}
	return errors.Join(errs...)
}

// CopyDisk copies the disk of a node that does not run to a new directory.
func (n *Node) CopyDisk(to string) error {
	if output, err := exec.Command("cp", "-aT", n.Disk(), to).CombinedOutput(); err != nil {
		return fmt.Errorf("the disk of %s can't be copied: %w: %s", n.Name, err, output)
	}
	return nil
}
