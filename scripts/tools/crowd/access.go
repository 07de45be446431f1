// TLS and etcd's users, for the option -users. The polite client and the runaway are two users who may use all keys.

package main

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"os"
	"path/filepath"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"

	robustness "io.lattice/tools/robustness/cluster"
)

// The values of -users.
const (
	byCertificate = "certificates"
	byPassword    = "passwords"
)

// Each user's password, role and common name equal the user's name.
const (
	rootUser    = "root"
	politeUser  = "polite"
	runawayUser = "runaway"
)

// access has the certificates of a cluster. Its zero value stands for a cluster in plain text and without users.
type access struct {
	authority *robustness.Authority
	dir       string
}

// login is what the runaway's process needs to connect as its user. Both fields may be empty.
type login struct{ TLSDir, Token string }

func newAccess(dir string) access {
	if *users == "" {
		return access{}
	}
	authority, err := robustness.NewAuthority(nil)
	must(err)
	a := access{authority, dir}
	must(os.Mkdir(a.runawayDir(), 0o700))
	runaway, err := authority.Client(runawayUser)
	must(err)
	must(errors.Join(authority.Equip(dir, "member", host), authority.Write(a.runawayDir(), runaway.Certificates[0])))
	return a
}

func (a access) runawayDir() string { return filepath.Join(a.dir, runawayUser) }

func (a access) url(address string) string {
	if a.authority == nil {
		return "http://" + address
	}
	return "https://" + address
}

// flags returns a member's options for TLS. With passwords, the members ask clients for no certificate.
func (a access) flags() []string {
	if a.authority == nil {
		return nil
	}
	chain, key, ca := robustness.TLSFiles(a.dir)
	flags := []string{"--cert-file", chain, "--key-file", key,
		"--peer-cert-file", chain, "--peer-key-file", key, "--peer-trusted-ca-file", ca, "--peer-client-cert-auth"}
	if *users == byCertificate {
		flags = append(flags, "--trusted-ca-file", ca, "--client-cert-auth")
	}
	return flags
}

// connect returns a user's client of one member.
func (a access) connect(ctx context.Context, member int, user string) (client *clientv3.Client) {
	config := clientv3.Config{Endpoints: []string{address(member, 0)}, Logger: zap.NewNop()}
	if a.authority != nil {
		var err error
		config.TLS, err = a.authority.Client(user)
		must(err)
	}
	if *users == byPassword {
		config.Username, config.Password, config.DialTimeout, config.TLS.Certificates = user, user, 5*time.Second, nil
	}
	must(insist(ctx, func(context.Context) (err error) { client, err = clientv3.New(config); return }))
	return client
}

// addUsers adds the users to a new cluster, and turns authentication on.
func addUsers(ctx context.Context, admin *clientv3.Client) {
	for _, user := range []string{rootUser, politeUser, runawayUser} {
		_, userErr := admin.UserAdd(ctx, user, user)
		_, roleErr := admin.RoleAdd(ctx, user)
		_, grantErr := admin.UserGrantRole(ctx, user, user)
		_, keysErr := admin.RoleGrantPermission(ctx, user, "\x00", "\x00", clientv3.PermissionType(clientv3.PermReadWrite))
		must(errors.Join(userErr, roleErr, grantErr, keysErr))
	}
	_, err := admin.AuthEnable(ctx)
	must(err)
}

// runawayLogin logs the runaway in for one case.
func (a access) runawayLogin(ctx context.Context, client *clientv3.Client) (l login) {
	if a.authority != nil {
		l.TLSDir = a.runawayDir()
	}
	if *users == byPassword {
		must(insist(ctx, func(ctx context.Context) error {
			response, err := client.Authenticate(ctx, runawayUser, runawayUser)
			if err == nil {
				l.Token = response.Token
			}
			return err
		}))
	}
	return l
}

// tlsConfig returns nil for plain text.
func (l login) tlsConfig() *tls.Config {
	if l.TLSDir == "" {
		return nil
	}
	chain, key, ca := robustness.TLSFiles(l.TLSDir)
	trusted, err := os.ReadFile(ca)
	must(err)
	config := &tls.Config{ServerName: host, RootCAs: x509.NewCertPool(), NextProtos: []string{"h2"}}
	config.RootCAs.AppendCertsFromPEM(trusted)
	if l.Token == "" {
		own, err := tls.LoadX509KeyPair(chain, key)
		must(err)
		config.Certificates = []tls.Certificate{own}
	}
	return config
}
