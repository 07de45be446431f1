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

// process is a server that runs, with all that it has started. A nil process has never run.
type process struct {
	command *exec.Cmd
	ended   chan struct{}

	mu     sync.Mutex
	killed bool
}

// startProcess appends standard output and error to the file log.
func startProcess(arguments, environment []string, log string) (*process, error) {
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
	p := &process{command: command, ended: make(chan struct{})}
	go func() {
		_ = command.Wait()
		close(p.ended)
	}()
	return p, nil
}

func (p *process) running() bool {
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

// signal reaches the whole group, so that a shell that has started the server isn't hit alone.
func (p *process) signal(signal syscall.Signal) {
	if p.running() {
		_ = syscall.Kill(-p.command.Process.Pid, signal)
	}
}

func (p *process) kill() error {
	if p == nil {
		return nil
	}
	p.mu.Lock()
	p.killed = p.killed || p.running()
	p.mu.Unlock()
	p.signal(syscall.SIGKILL)
	select {
	case <-p.ended:
		return nil
	case <-time.After(Patience):
		return fmt.Errorf("process %d doesn't end %v after SIGKILL", p.command.Process.Pid, Patience)
	}
}

// endedByItself returns the state of a process that has ended without being killed, or else nil.
func (p *process) endedByItself() *os.ProcessState {
	if p == nil {
		return nil
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.killed || p.running() {
		return nil
	}
	return p.command.ProcessState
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
