package cluster

import (
	"fmt"
	"os"
	"os/exec"
	"strings"
	"sync"
	"syscall"
	"time"
)

// Process is a server that runs, with all that it has started. A nil process has never run.
type Process struct {
	command *exec.Cmd
	ended   chan struct{}

	mu     sync.Mutex
	killed bool
}

// StartProcess appends standard output and error to the file log.
func StartProcess(arguments, environment []string, log string) (*Process, error) {
	output, err := os.OpenFile(log, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o644)
	if err != nil {
		return nil, err
	}
	defer output.Close()
	command := exec.Command(arguments[0], arguments[1:]...)
	command.Env = append(os.Environ(), environment...)
	command.Stdout, command.Stderr = output, output
	command.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	if err := command.Start(); err != nil {
		return nil, err
	}
	p := &Process{command: command, ended: make(chan struct{})}
	go func() {
		_ = command.Wait()
		close(p.ended)
	}()
	return p, nil
}

// Running reports whether the process has not ended yet.
func (p *Process) Running() bool {
	if p == nil {
		return false
	}
	select {
	case <-p.ended:
		return false
	default:
		return true
	}
}

// Signal reaches the whole group, so that a shell that has started the server isn't hit alone.
func (p *Process) Signal(signal syscall.Signal) {
	if p.Running() {
		_ = syscall.Kill(-p.command.Process.Pid, signal)
	}
}

// Kill sends SIGKILL and waits for the process' end.
func (p *Process) Kill() error { return p.End(syscall.SIGKILL) }

// End sends a signal and waits for the process' end.
func (p *Process) End(signal syscall.Signal) error {
	if p == nil {
		return nil
	}
	p.mu.Lock()
	p.killed = p.killed || p.Running()
	p.mu.Unlock()
	p.Signal(signal)
	select {
	case <-p.ended:
		return nil
	case <-time.After(Patience):
		return fmt.Errorf("process %d doesn't end %v after signal %d", p.command.Process.Pid, Patience, signal)
	}
}

// endedByItself returns the state of a process that has ended without being killed, or else nil.
func (p *Process) endedByItself() *os.ProcessState {
	if p == nil {
		return nil
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.killed || p.Running() {
		return nil
	}
	return p.command.ProcessState
}

// Survived fails with an EndedError if the process of the named node has ended by itself.
func (p *Process) Survived(node, log string) error {
	if state := p.endedByItself(); state != nil {
		return &EndedError{node, state.String(), tail(log, logTailSize)}
	}
	return nil
}

// tail is the end of a file.
func tail(path string, lines int) string {
	text, err := os.ReadFile(path)
	if err != nil {
		return err.Error()
	}
	all := strings.Split(strings.TrimSpace(string(text)), "\n")
	return strings.Join(all[max(0, len(all)-lines):], "\n")
}
