package cluster

import (
	"path/filepath"
	"strings"
)

// Etcd runs the program that Program names.
type Etcd struct {
	Program string
}

// Name of the product.
func (e Etcd) Name() string { return "etcd" }

// Prepare has nothing to do: all is on the command line.
func (e Etcd) Prepare(*Node, *Cluster) error { return nil }

// Command runs a member.
func (e Etcd) Command(node *Node, c *Cluster) (arguments, environment []string) {
	peers := make([]string, len(c.Nodes))
	for i, peer := range c.Nodes {
		peers[i] = peer.Name + "=" + peer.peerURL()
	}
	state := "new"
	if node.joining {
		state = "existing"
	}
	arguments = []string{
		e.Program,
		"--name=" + node.Name,
		"--data-dir=" + filepath.Join(node.Disk.Data, "etcd"),
		"--listen-client-urls=" + node.Endpoint(),
		"--advertise-client-urls=" + node.Endpoint(),
		"--listen-peer-urls=" + node.peerURL(),
		"--initial-advertise-peer-urls=" + node.peerURL(),
		"--initial-cluster-token=robustness",
		"--initial-cluster=" + strings.Join(peers, ","),
		"--initial-cluster-state=" + state,
		"--log-level=warn",
		"--bcrypt-cost=4",
		"--watch-progress-notify-interval=500ms",
	}
	if !c.LongLog {
		arguments = append(arguments, "--snapshot-count=100", "--snapshot-catchup-entries=10")
	}
	if c.TLS {
		chain, key, ca := TLSFiles(node.Dir)
		for _, port := range []string{"--", "--peer-"} {
			arguments = append(arguments, port+"cert-file="+chain, port+"key-file="+key, port+"trusted-ca-file="+ca, port+"client-cert-auth")
		}
	}
	return arguments, nil
}

// SharedStreams is false: etcd 3.7.3 may send progress that it has noted for the watches of a stream after another one was
// created there, whose events are still to come.
func (e Etcd) SharedStreams() bool { return false }

// Preloads is empty: programs of Go don't call the C library.
func (e Etcd) Preloads() []string { return nil }

// Upgrades is false: there is one version here.
func (e Etcd) Upgrades() bool { return false }

// Mixed is false for the same reason.
func (e Etcd) Mixed() bool { return false }

// Rejoins is false: it has to be removed and added.
func (e Etcd) Rejoins() bool { return false }
