// The runaway's process: how it is started, what bounds it, and what it reports.

package main

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"os/signal"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"
)

const callsMax = 20_000_000

type tally struct {
	OK, Other, Received int64
	Seconds, CPUSeconds float64
	Spent               bool // Whether it has reached callsMax or the option -written.
	Errors              map[string]int
}

var (
	received, stored atomic.Int64 // Bytes. A write counts as stored unless it was refused.
	spent            atomic.Bool
	countsMutex      sync.Mutex
	counts           = tally{Errors: map[string]int{}}
)

// count records the end of a call. The failure is empty if it has succeeded.
func count(failure string, writeBytes int) {
	countsMutex.Lock()
	defer countsMutex.Unlock()
	if failure == "" {
		counts.OK++
	} else if counts.Other++; counts.Errors[failure] > 0 || len(counts.Errors) < 1000 {
		counts.Errors[failure]++
	}
	if !strings.Contains(failure, "too many") {
		stored.Add(int64(writeBytes))
	}
	if stored.Load() > *written*1e6 || counts.OK+counts.Other > callsMax {
		spent.Store(true)
	}
}

// startRunaway starts the process, which stops when the context ends. The result waits for its tally.
func startRunaway(ctx context.Context, name string, addresses []string, l login, history int64, length time.Duration) func() tally {
	self, err := os.Executable()
	must(err)
	process := exec.CommandContext(ctx, "nice", "-n", fmt.Sprint(*nice), self, "-runaway", strings.Join(addresses, ","), "-cases", name,
		"-length", length.String(), "-written", fmt.Sprint(*written), "-history", fmt.Sprint(history), fmt.Sprint("-one-host=", *oneHost))
	input, err := json.Marshal(l)
	must(err)
	process.Stdin = bytes.NewReader(input)
	var output bytes.Buffer
	process.Stdout, process.Stderr, process.SysProcAttr = &output, os.Stderr, &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	process.Env = append(os.Environ(), "GOMAXPROCS=1", "GOGC=400")
	process.Cancel, process.WaitDelay = func() error { return process.Process.Signal(syscall.SIGTERM) }, 5*time.Second
	must(process.Start())
	return func() (t tally) {
		_ = process.Wait()
		must(json.Unmarshal(output.Bytes(), &t))
		t.CPUSeconds = (process.ProcessState.UserTime() + process.ProcessState.SystemTime()).Seconds()
		return
	}
}

// beRunaway reads its login from the standard input, and floods the members.
func beRunaway(name string, addresses []string) {
	ctx, _ := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	var l login
	must(json.NewDecoder(os.Stdin).Decode(&l))
	way := route{addresses, l.tlsConfig(), l.Token}
	began := time.Now()
	parts, _ := parseCase(name)
	for _, part := range parts {
		part.route = way
		floods[part.name](part)
	}
	sleep(ctx, *length)
	countsMutex.Lock() // For good: the process ends.
	errors := map[string]int{}
	for text, n := range counts.Errors {
		errors[brief(text)] += n
	}
	counts.Errors, counts.Received, counts.Seconds, counts.Spent = errors, received.Load(), time.Since(began).Seconds(), spent.Load()
	must(json.NewEncoder(os.Stdout).Encode(counts))
}
