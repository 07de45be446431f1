package main

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"os/signal"
	"slices"
	"sync"
	"syscall"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
)

// pacedKeys is how many different keys paced requests name.
const pacedKeys = 1000

// pacedLoad sends requests at a fixed rate, each on its own, however long the others take.
type pacedLoad struct {
	trial
	opened *connections
	// inFlight bounds the requests that wait for an answer.
	inFlight chan struct{}
	requests sync.WaitGroup
	// answered holds when each request succeeded. The trial's mutex guards it.
	answered []time.Time
}

func newPacedLoad(s settings, opened *connections) *pacedLoad {
	return &pacedLoad{trial: trial{settings: s}, opened: opened, inFlight: make(chan struct{}, unansweredLimit)}
}

func runPaced(s settings, opened *connections) (result, error) {
	fmt.Fprintf(os.Stderr, "loadgen: %g requests/s, %d %% of them gets\n", s.rate, s.reads)
	return newPacedLoad(s, opened).run(func(context.Context) {})
}

// run measures the requests while something else goes on beside them.
func (l *pacedLoad) run(beside func(context.Context)) (result, error) {
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	sending, stopSending := context.WithCancel(ctx)
	defer stopSending()
	var others sync.WaitGroup
	others.Go(func() {
		sent := 0
		pace(sending, l.settings.rate, func() bool {
			sent++
			return l.send(ctx, sent)
		})
	})
	others.Go(func() { beside(ctx) })
	measuring, release := signal.NotifyContext(ctx, syscall.SIGUSR1)
	defer release()
	err := l.measure(measuring)
	stopSending()
	others.Wait()
	l.requests.Wait()
	if err != nil {
		return result{}, err
	}
	if len(l.samples) == 0 {
		return result{}, errors.Join(errors.New("no request was answered within the measured time"), l.firstError())
	}
	if err := shortfall(int64(len(l.samples)), l.settings.rate, l.elapsed); err != nil {
		l.failed(err)
	}
	measured := l.result(0)
	measured.RatePerSecond = l.settings.rate
	measured.LongestGapMicros = micros(longestGap(l.window.Load(), l.answered))
	return measured, nil
}

// longestGap returns the longest part of a closed window that holds none of the times.
func longestGap(w *window, times []time.Time) time.Duration {
	var longest time.Duration
	last := w.start
	for _, at := range slices.SortedFunc(slices.Values(times), time.Time.Compare) {
		if w.contains(at) {
			longest, last = max(longest, at.Sub(last)), at
		}
	}
	return max(longest, w.end.Load().Sub(last))
}

// send sends the next request. False if too many wait for an answer.
func (l *pacedLoad) send(ctx context.Context, number int) bool {
	select {
	case l.inFlight <- struct{}{}:
	default:
		l.failed(fmt.Errorf("%d requests wait for an answer", unansweredLimit))
		return false
	}
	start := time.Now()
	kv := l.opened.kv[number%len(l.opened.kv)]
	key := fmt.Appendf(nil, "paced/%d", number%pacedKeys)
	// At random, because a tenant in turn could always meet the same connection, or only gets.
	ctx = inTenant(ctx, rand.Int(), l.settings)
	l.requests.Go(func() {
		defer func() { <-l.inFlight }()
		var err error
		if isRead(number, l.settings.reads) {
			_, err = kv.Range(ctx, &pb.RangeRequest{Key: key})
		} else {
			_, err = kv.Put(ctx, &pb.PutRequest{Key: key, Value: make([]byte, l.settings.valueSize)})
		}
		if err != nil {
			l.failed(err)
			return
		}
		l.succeeded(start, time.Now())
	})
	return true
}

func (l *pacedLoad) succeeded(start, end time.Time) {
	recorder := l.recorder()
	recorder.record(start, end)
	recorder.close()
	l.mutex.Lock()
	defer l.mutex.Unlock()
	l.answered = append(l.answered, end)
}

// isRead spreads the gets evenly over the requests.
func isRead(number, percent int) bool {
	return number*percent/100 != (number-1)*percent/100
}
