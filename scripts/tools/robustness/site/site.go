// Package site runs the machines of an operator. They share a CA, a cluster name and a backup folder,
// so nothing but Lattice itself keeps a cluster and its copies apart.
package site

import (
	"context"
	"errors"
	"fmt"
	"log"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"io.lattice/tools/robustness/cluster"
)

// Administrator is the identity of the operator's own certificate.
const Administrator = "operator"

const (
	attemptLimit = 30 * time.Second
	attemptPause = 100 * time.Millisecond
)

// Site is a number of machines on the loopback interface.
type Site struct {
	// Program runs the commands, and the nodes that name no other.
	Program string
	// Journal writes to the file operator.log.
	Journal *log.Logger

	dir       string
	journal   *os.File
	authority *cluster.Authority
	nodes     []*Node
}

// New prepares a site in an empty directory.
func New(program, dir string) (*Site, error) {
	authority, err := cluster.NewAuthority(nil)
	if err != nil {
		return nil, err
	}
	own, err := authority.Client(Administrator)
	if err != nil {
		return nil, err
	}
	if err := authority.Write(dir, own.Certificates[0]); err != nil {
		return nil, err
	}
	file, err := os.Create(filepath.Join(dir, "operator.log"))
	return &Site{Program: program, Journal: log.New(file, "", log.Lmicroseconds), dir: dir, journal: file, authority: authority}, err
}

// Backup is the folder of the continuous backup.
func (s *Site) Backup() string { return filepath.Join(s.dir, "backup") }

// Run runs a command as the administrator. It is sent to the node via, or needs no cluster if that is nil.
// An error contains the command's output.
func (s *Site) Run(via *Node, arguments ...string) error {
	ctx, cancel := context.WithTimeout(context.Background(), cluster.Patience)
	defer cancel()
	command := exec.CommandContext(ctx, s.Program, arguments...)
	command.Env = append(os.Environ(), javaOptions())
	if via != nil {
		chain, key, ca := cluster.TLSFiles(s.dir)
		command.Env = append(command.Env, "ETCDCTL_ENDPOINTS="+via.endpoint(), "ETCDCTL_CERT="+chain, "ETCDCTL_KEY="+key, "ETCDCTL_CACERT="+ca)
	}
	output, err := command.CombinedOutput()
	s.Journal.Printf("lattice %s\n%s", strings.Join(arguments, " "), output)
	if err != nil {
		return fmt.Errorf("lattice %s: %w\n%s", strings.Join(arguments, " "), err, output)
	}
	return nil
}

func javaOptions() string { return "LATTICE_JAVA_OPTS=" + cluster.JavaOptions(false) }

// Await repeats an attempt until it succeeds. It fails after cluster.Patience, or once a node has ended by itself.
func (s *Site) Await(attempt func(context.Context) error) error {
	var last string
	for began := time.Now(); ; time.Sleep(attemptPause) {
		ctx, cancel := context.WithTimeout(context.Background(), attemptLimit)
		err := attempt(ctx)
		cancel()
		if err == nil {
			return nil
		}
		if err.Error() != last {
			last = err.Error()
			s.Journal.Println("  waiting:", last)
		}
		for _, node := range s.nodes {
			if err := node.survived(); err != nil {
				return err
			}
		}
		if time.Since(began) > cluster.Patience {
			return fmt.Errorf("after %v, %w", cluster.Patience, err)
		}
	}
}

// Close kills all nodes.
func (s *Site) Close() error {
	errs := []error{s.journal.Close()}
	for _, node := range s.nodes {
		errs = append(errs, node.process.Load().Kill())
	}
	return errors.Join(errs...)
}
