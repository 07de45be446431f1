package main

import (
	"context"
	_ "embed"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"

	"io.lattice/tools/robustness/cluster"
)

const clientPort, raftPort = ":26000", ":26001"

//go:embed lattice.toml
var configuration []byte

// node is one of the three processes.
type node struct {
	name, host, dir, program string
	authority                *cluster.Authority
	// fail is called if the process ends by itself.
	fail func(error)

	pid    int
	cancel func()
	ended  chan struct{}
}

// newNodes writes the nodes' certificates and configuration into a new folder below parent.
func newNodes(program, parent string, fail func(error)) ([]*node, error) {
	authority, err := cluster.NewAuthority(nil)
	if err := errors.Join(err, os.MkdirAll(parent, 0o755)); err != nil {
		return nil, err
	}
	dir, err := os.MkdirTemp(parent, "run-")
	if err != nil {
		return nil, err
	}
	fmt.Fprintln(os.Stderr, "ageing: the nodes' data, logs and heap histograms are in", dir)
	var nodes []*node
	errs := []error{os.Mkdir(filepath.Join(dir, "backup"), 0o755)}
	for number := 1; number <= 3; number++ {
		name := fmt.Sprint("n", number)
		n := &node{name: name, host: fmt.Sprint("127.0.2.", number), dir: filepath.Join(dir, name), program: program, authority: authority, fail: fail}
		errs = append(errs, os.Mkdir(n.dir, 0o755), authority.Equip(n.dir, name, n.host), os.WriteFile(n.file("lattice.toml"), configuration, 0o644))
		nodes = append(nodes, n)
	}
	return nodes, errors.Join(errs...)
}

func (n *node) file(name string) string { return filepath.Join(n.dir, name) }

// start does not wait until the node is ready.
func (n *node) start(ctx context.Context) error {
	log, err := os.OpenFile(n.file("log"), os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o644)
	if err != nil {
		return err
	}
	defer log.Close()
	ctx, n.cancel = context.WithCancel(ctx)
	command := exec.CommandContext(ctx, n.program, "start", "--config", n.file("lattice.toml"))
	command.Env = append(os.Environ(), "LATTICE_CLUSTER_NODE_ID="+n.name,
		"LATTICE_CLUSTER_RAFT_BIND="+n.host+raftPort, "LATTICE_LISTENERS_GRPC_BIND="+n.host+clientPort)
	command.Stdout, command.Stderr = log, log
	command.SysProcAttr = &syscall.SysProcAttr{Setpgid: true, Pdeathsig: syscall.SIGKILL}
	if err := command.Start(); err != nil {
		return err
	}
	n.pid, n.ended = command.Process.Pid, make(chan struct{})
	go func() {
		defer close(n.ended)
		if err := command.Wait(); ctx.Err() == nil {
			n.fail(errors.Join(fmt.Errorf("%s has ended by itself; see %s", n.name, log.Name()), err))
		}
	}()
	return nil
}

// kill sends SIGKILL, and waits for the end of the process.
func (n *node) kill() {
	n.cancel()
	<-n.ended
}
