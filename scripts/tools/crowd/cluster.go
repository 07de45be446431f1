// The three members: their processes, their data, and what can be seen of them from outside.

package main

import (
	"context"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
)

const (
	members = 3
	host    = "127.0.0.1"
)

type member struct {
	// process and ended are nil with the option -running.
	process *exec.Cmd
	ended   chan struct{}
	client  *clientv3.Client
}

type cluster struct {
	dir     string
	access  access
	members [members]member
	cgroups []cgroup
	// budget says what the members' memory budget is, and whether it is enforced. It is empty if there is none.
	budget string
}

func address(i, offset int) string { return fmt.Sprintf("%s:%d", host, *port+10*i+offset) }

// insist repeats a call for up to a minute, and returns its last error.
func insist(ctx context.Context, call func(context.Context) error) error {
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	for {
		if err := call(ctx); err == nil || ctx.Err() != nil {
			return err
		}
		sleep(ctx, 200*time.Millisecond)
	}
}

// start starts the members' processes. It first checks that their ports are free, so that no other server is flooded.
func (c *cluster) start(program string) {
	_, err := exec.LookPath(program)
	must(err)
	c.dir, err = os.MkdirTemp(*parent, "crowd-")
	must(err)
	c.access = newAccess(c.dir)
	var peers []string
	for i := range members {
		listener, err := net.Listen("tcp", address(i, 0))
		if err != nil {
			must(fmt.Errorf("%w. Choose other ports with -port", err))
		}
		must(listener.Close())
		peers = append(peers, fmt.Sprintf("n%d=%s", i, c.access.url(address(i, 1))))
	}
	logs := c.dir
	if *keep != "" {
		logs = *keep
		must(os.MkdirAll(logs, 0o700))
	}
	environment := os.Environ()
	if *budget > 0 {
		environment = append(environment, fmt.Sprint("LATTICE_LIMITS_MEMORY_BYTES=", *budget<<20))
		c.enforceBudget()
	}
	for i := range members {
		name, clientURL, peerURL := fmt.Sprint("n", i), c.access.url(address(i, 0)), c.access.url(address(i, 1))
		output, err := os.Create(filepath.Join(logs, name+".log"))
		must(err)
		command := append([]string{program, "--name", name, "--data-dir", filepath.Join(c.dir, name),
			"--listen-client-urls", clientURL, "--advertise-client-urls", clientURL,
			"--listen-peer-urls", peerURL, "--initial-advertise-peer-urls", peerURL,
			"--initial-cluster", strings.Join(peers, ",")}, c.access.flags()...)
		if len(c.cgroups) == members {
			command = c.cgroups[i].around(command)
		}
		// The members stay in the session of the clients. Linux divides the processors among sessions first, so
		// -nice would otherwise have no effect.
		process := exec.Command(command[0], command[1:]...)
		process.Env = environment
		process.Stdout, process.Stderr, process.SysProcAttr = output, output, &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
		must(process.Start())
		output.Close()
		m := member{process: process, ended: make(chan struct{})}
		go func() { _ = process.Wait(); close(m.ended) }()
		c.members[i] = m
	}
}

// enforceBudget makes a cgroup for each member if it can, and says whether it could.
func (c *cluster) enforceBudget() {
	c.budget = fmt.Sprintf("%d MiB, enforced by a cgroup", *budget)
	for i := range members {
		g, err := newCgroup(fmt.Sprintf("%s-n%d", filepath.Base(c.dir), i), *budget<<20, c.dir)
		if err != nil {
			c.budget = fmt.Sprintf("%d MiB, not enforced: %v", *budget, err)
			break
		}
		c.cgroups = append(c.cgroups, g)
	}
	fmt.Fprintln(os.Stderr, "crowd: each member's memory budget is", c.budget)
}

// connect waits until the members serve, and adds the users if there are to be any.
func (c *cluster) connect(ctx context.Context) {
	c.connectAsRoot(ctx)
	if *users != "" {
		addUsers(ctx, c.members[0].client)
		c.connectAsRoot(ctx)
	}
}

func (c *cluster) connectAsRoot(ctx context.Context) {
	for i := range c.members {
		m := &c.members[i]
		if m.client != nil {
			m.client.Close()
		}
		m.client = c.access.connect(ctx, i, rootUser)
		if err := insist(ctx, func(ctx context.Context) error { _, err := m.client.Get(ctx, "a"); return err }); err != nil {
			must(fmt.Errorf("%s does not serve: %w%s. The option -logs keeps the members' logs", address(i, 0), err, c.exits()))
		}
	}
}

func (c *cluster) stop() {
	for _, m := range c.members {
		if m.process != nil {
			_ = m.process.Process.Kill()
			<-m.ended
		}
	}
	for _, g := range c.cgroups {
		if err := g.remove(); err != nil {
			fmt.Fprintln(os.Stderr, "crowd:", err)
		}
	}
	os.RemoveAll(c.dir)
}

// stopOthers suspends all members but one until the context ends.
func (c *cluster) stopOthers(ctx context.Context, remaining int) {
	for i, m := range c.members {
		if i != remaining {
			// This fails only for a member that has exited, which exits reports.
			_ = m.process.Process.Signal(syscall.SIGSTOP)
			defer m.process.Process.Signal(syscall.SIGCONT)
		}
	}
	<-ctx.Done()
}

// hasList returns whether an earlier run has written the keys that the clients list.
func (c *cluster) hasList(ctx context.Context) bool {
	list, err := c.members[0].client.Get(ctx, listPrefix, clientv3.WithPrefix(), clientv3.WithCountOnly())
	must(err)
	return list.Count == listKeys
}

// fill writes keys in transactions of the given size, and returns the first revision that it has made.
func (c *cluster) fill(ctx context.Context, prefix string, keys, each int) int64 {
	const writers = 20
	client := c.members[0].client
	var before *clientv3.GetResponse
	must(insist(ctx, func(ctx context.Context) (err error) { before, err = client.Get(ctx, "a"); return }))
	var all sync.WaitGroup
	failures := make([]error, writers)
	for w := range writers {
		all.Go(func() {
			for first := w * each; first < keys && failures[w] == nil; first += writers * each {
				var puts []clientv3.Op
				for k := range each {
					puts = append(puts, clientv3.OpPut(fmt.Sprintf("%s%06d", prefix, first+k), string(noise(valueBytes))))
				}
				failures[w] = insist(ctx, func(ctx context.Context) error { _, err := client.Txn(ctx).Then(puts...).Commit(); return err })
			}
		})
	}
	all.Wait()
	for _, err := range failures {
		must(err)
	}
	return before.Header.Revision + 1
}

// tidy removes what the runaway has written, so that the cases stay within the quota and do not depend on each other's data.
// It does not compact a running cluster, whose other clients may need the history.
func (c *cluster) tidy(ctx context.Context) {
	client := c.members[0].client
	must(insist(ctx, func(ctx context.Context) error {
		if _, err := client.Delete(ctx, runawayPrefix, clientv3.WithPrefix()); err != nil {
			return err
		}
		put, err := client.Put(ctx, "a", "")
		if err == nil && !*running {
			_, err = client.Compact(ctx, put.Header.Revision, clientv3.WithCompactPhysical())
		}
		return err
	}))
}

// leader returns the leading member and its term.
func (c *cluster) leader(ctx context.Context) (leader int, term uint64) {
	must(insist(ctx, func(ctx context.Context) error {
		for i, m := range c.members {
			if status, err := m.client.Status(ctx, address(i, 0)); err == nil && status.Leader == status.Header.MemberId {
				leader, term = i, status.RaftTerm
				return nil
			}
		}
		return fmt.Errorf("no member leads")
	}))
	return
}

// singledOut returns the member that remains in an outage, and that the runaway calls if it calls only one.
func singledOut(leader int) int {
	if *at == "follower" {
		return (leader + 1) % members
	}
	return leader
}

// addresses returns those that the runaway calls.
func addresses(leader int) []string {
	if *at != "all" {
		return []string{address(singledOut(leader), 0)}
	}
	return []string{address(0, 0), address(1, 0), address(2, 0)}
}

// peakMemory returns the most resident MB of one member until the context ends. It calls tooMuch beyond the option -memory.
func (c *cluster) peakMemory(ctx context.Context, tooMuch func()) (peak int) {
	for ; ctx.Err() == nil; sleep(ctx, 100*time.Millisecond) {
		for _, m := range c.members {
			if m.process == nil {
				continue
			}
			var size, resident int
			text, _ := os.ReadFile(fmt.Sprintf("/proc/%d/statm", m.process.Process.Pid))
			_, _ = fmt.Sscan(string(text), &size, &resident)
			peak = max(peak, resident*os.Getpagesize()/1e6)
		}
		if peak > *memory {
			tooMuch()
		}
	}
	return
}

// awaitCalm returns how long it takes until every member serves a put and a get promptly. As the machine may be busy,
// it asks for less the longer it waits. It gives up after a minute, or at once if a member has exited.
func (c *cluster) awaitCalm(ctx context.Context) (time.Duration, bool) {
	if c.exits() != "" {
		return 0, false
	}
	began := time.Now()
	err := insist(ctx, func(ctx context.Context) error {
		for _, m := range c.members {
			ctx, cancel := context.WithTimeout(ctx, 2*late+time.Since(began)/10)
			defer cancel()
			if _, err := m.client.Put(ctx, "a", ""); err != nil {
				return err
			}
			if _, err := m.client.Get(ctx, "a"); err != nil {
				return err
			}
		}
		return nil
	})
	return time.Since(began), err == nil
}

// exits describes the members that have exited.
func (c *cluster) exits() (text string) {
	for i, m := range c.members {
		select {
		case <-m.ended:
			text += fmt.Sprintf(" n%d(%v)", i, m.process.ProcessState)
		default:
		}
	}
	return
}
