// The members of one cluster, their links and their clients.

package main

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"

	robustness "io.lattice/tools/robustness/cluster"
)

const host = "127.0.0.1"

// The offsets of a member's ports. Peers call the link, which leads to the peer port.
const (
	clientPort = iota
	linkPort
	peerPort
)

// With -secure, each user's password and role equal the user's name. Only some operations need root.
const (
	rootUser  = "root"
	plainUser = "user"
)

type member struct {
	process      *exec.Cmd
	link         link
	url          string
	client, root *clientv3.Client
}

type cluster struct {
	name, dir string
	port      int
	// tls is nil without -secure.
	tls     *tls.Config
	members []*member
}

func (c *cluster) address(member, offset int) string {
	return fmt.Sprintf("%s:%d", host, c.port+10*member+offset)
}

func (c *cluster) url(member, offset int) string {
	if c.tls == nil {
		return "http://" + c.address(member, offset)
	}
	return "https://" + c.address(member, offset)
}

// listen fails if a port is in use, so that no other server is measured.
func listen(address string) net.Listener {
	listener, err := net.Listen("tcp", address)
	if err != nil {
		must(fmt.Errorf("%w. Choose other ports with -port", err))
	}
	return listener
}

// insist repeats a call for up to a minute.
func insist(ctx context.Context, call func(context.Context) error) {
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	for err := call(ctx); err != nil; err = call(ctx) {
		if ctx.Err() != nil {
			must(err)
		}
		time.Sleep(200 * time.Millisecond)
	}
}

func (c *cluster) start(ctx context.Context, program string) {
	_, err := exec.LookPath(program)
	must(err)
	c.dir, err = os.MkdirTemp(*parent, "zones-")
	must(err)
	flags := append(c.tlsFlags(), "--log-level", "error", "--quota-backend-bytes", "8000000000")
	var peers []string
	for i := range *members {
		peers = append(peers, fmt.Sprintf("n%d=%s", i, c.url(i, linkPort)))
		must(listen(c.address(i, clientPort)).Close())
	}
	for i := range *members {
		m, name := &member{url: c.url(i, clientPort)}, fmt.Sprint("n", i)
		go m.link.serve(listen(c.address(i, linkPort)), c.address(i, peerPort))
		m.process = exec.Command(*slowFsync, append([]string{c.delayFile(), program, "--name", name, "--data-dir", filepath.Join(c.dir, name),
			"--listen-client-urls", m.url, "--advertise-client-urls", m.url, "--listen-peer-urls", c.url(i, peerPort),
			"--initial-advertise-peer-urls", c.url(i, linkPort), "--initial-cluster", strings.Join(peers, ",")}, flags...)...)
		m.process.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
		must(m.process.Start())
		c.members = append(c.members, m)
	}
	c.connect(ctx, "", "")
	if *secure {
		addUsers(ctx, c.members[0].root)
		c.connect(ctx, plainUser, rootUser)
	}
}

func (c *cluster) tlsFlags() []string {
	if !*secure {
		return nil
	}
	authority, err := robustness.NewAuthority(nil)
	must(err)
	must(authority.Equip(c.dir, "member", host))
	c.tls, err = authority.Client(plainUser)
	must(err)
	// etcd's JSON gateway refuses a certificate with a common name.
	c.tls.Certificates = nil
	chain, key, ca := robustness.TLSFiles(c.dir)
	return []string{"--cert-file", chain, "--key-file", key,
		"--peer-cert-file", chain, "--peer-key-file", key, "--peer-trusted-ca-file", ca, "--peer-client-cert-auth"}
}

func (c *cluster) connect(ctx context.Context, user, root string) {
	for _, m := range c.members {
		if m.client != nil {
			must(errors.Join(m.client.Close(), m.root.Close()))
		}
		m.client, m.root = c.login(ctx, m, user), c.login(ctx, m, root)
	}
}

func (c *cluster) login(ctx context.Context, m *member, user string) (client *clientv3.Client) {
	config := clientv3.Config{Endpoints: []string{m.url}, TLS: c.tls, Username: user, Password: user, DialTimeout: 5 * time.Second, Logger: zap.NewNop()}
	insist(ctx, func(context.Context) (err error) { client, err = clientv3.New(config); return })
	insist(ctx, func(ctx context.Context) error { _, err := client.Get(ctx, "a"); return err })
	return client
}

func addUsers(ctx context.Context, admin *clientv3.Client) {
	for _, user := range []string{rootUser, plainUser} {
		_, userErr := admin.UserAdd(ctx, user, user)
		_, roleErr := admin.RoleAdd(ctx, user)
		_, grantErr := admin.UserGrantRole(ctx, user, user)
		_, keysErr := admin.RoleGrantPermission(ctx, user, "\x00", "\x00", clientv3.PermissionType(clientv3.PermReadWrite))
		must(errors.Join(userErr, roleErr, grantErr, keysErr))
	}
	_, err := admin.AuthEnable(ctx)
	must(err)
}

func (c *cluster) delayFile() string { return filepath.Join(c.dir, "delay") }

// apply gives the links and the disks the delays of a setting.
func (c *cluster) apply(s setting) {
	for i, m := range c.members {
		m.link.oneWayNanos.Store(int64(s.roundTrip(i) / 2))
	}
	must(os.WriteFile(c.delayFile(), fmt.Append(nil, s.fsyncMs), 0o600))
}

func (c *cluster) leader(ctx context.Context) (leader *member) {
	insist(ctx, func(ctx context.Context) error {
		for _, m := range c.members {
			if status, err := m.root.Status(ctx, m.url); err == nil && status.Leader == status.Header.MemberId {
				leader = m
				return nil
			}
		}
		return errors.New("no member leads")
	})
	return leader
}

func (c *cluster) stop() {
	for _, m := range c.members {
		// Both fail only because the process has ended.
		_ = m.process.Process.Kill()
		_ = m.process.Wait()
	}
	must(os.RemoveAll(c.dir))
}
