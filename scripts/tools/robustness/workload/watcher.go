package workload

import (
	"context"
	"fmt"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc/metadata"

	"io.lattice/tools/robustness/cluster"
	"io.lattice/tools/robustness/history"
)

const (
	watchMin = 200 * time.Millisecond
	watchMax = 4 * time.Second
	// progressPause is between two requests for a watch's progress.
	progressPause = 200 * time.Millisecond
	// abandoned stands in for the last revision when the watchers are to end at once.
	abandoned = -1
)

// watcher opens one watch after the other, of all kinds. The last one goes on until it has been told of everything.
type watcher struct {
	recorder *Recorder
	client   *clientv3.Client
	node     string
	random   *rand.Rand
	// oldest revision to watch from.
	oldest int64
	// last revision that has to be reached; 0 while there are new ones.
	last *atomic.Int64
	// shared: the watches of a client have one stream.
	shared bool

	mu       sync.Mutex
	watch    history.Watch
	position int64
}

func (w *watcher) work() error {
	for w.last.Load() != abandoned {
		w.begin()
		watching, stop := context.WithCancel(w.stream())
		// The client waits for the watch's creation without any limit of its own.
		impatience := time.AfterFunc(cluster.Patience, stop)
		answers := w.client.Watch(watching, w.watch.Request.Key, options(w.watch.Request)...)
		if !impatience.Stop() {
			stop()
			return fmt.Errorf("after %v, %s isn't created", cluster.Patience, w.watch)
		}
		ended := make(chan struct{})
		go func() {
			defer close(ended)
			for answer := range answers {
				w.take(history.WatchAnswerFromEtcd(w.recorder.Now(), answer))
			}
		}()
		done, err := w.stay(ended)
		select {
		case <-ended:
			w.watch.EndedByItself(w.recorder.Now())
		default:
		}
		stop()
		<-ended
		w.recorder.addWatch(w.watch)
		if done || err != nil {
			return err
		}
	}
	return nil
}

// stream is a context whose watches share a stream, as those with the same metadata do.
func (w *watcher) stream() context.Context {
	if w.shared {
		return context.Background()
	}
	return metadata.AppendToOutgoingContext(context.Background(), "watch", fmt.Sprint(w.watch.Client))
}

func (w *watcher) begin() {
	request := w.request()
	w.mu.Lock()
	defer w.mu.Unlock()
	w.watch = history.Watch{Client: w.recorder.NewClient(), Node: w.node, User: w.client.Username, Begin: w.recorder.Now(), Request: request}
	// A watch from a later revision on is told of nothing until then.
	w.position = request.Revision - 1
}

// stay waits until it is time for another watch, or returns true when the last one has been told of everything.
func (w *watcher) stay(ended <-chan struct{}) (bool, error) {
	over := time.After(watchMin + upTo(w.random, watchMax-watchMin))
	var deadline time.Time
	for {
		asked, cancel := context.WithTimeout(w.stream(), callLimit)
		// One that fails is followed by others.
		_ = w.client.RequestProgress(asked)
		cancel()
		last := w.last.Load()
		if last != 0 && w.reached() >= last {
			return true, nil
		}
		if last != 0 && deadline.IsZero() {
			deadline, over = time.Now().Add(cluster.Patience), nil
		}
		if last != 0 && time.Now().After(deadline) {
			return false, fmt.Errorf("after %v, %s stands at revision %d, the store at %d", cluster.Patience, w.watch, w.reached(), last)
		}
		select {
		case <-ended:
			// Most likely the node is down, which another watch wouldn't change.
			time.Sleep(progressPause)
			return false, nil
		case <-over:
			return false, nil
		case <-time.After(progressPause):
		}
	}
}

func (w *watcher) reached() int64 {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.position
}

func (w *watcher) take(answer history.WatchAnswer) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.watch.Answers = append(w.watch.Answers, answer)
	if answer.Progress {
		w.position = max(w.position, answer.Revision)
	}
	for _, event := range answer.Events {
		w.position = max(w.position, event.KV.Mod)
	}
}

// request is a watch of a key, some, or all, from now on, an older or a future revision.
func (w *watcher) request() history.WatchRequest {
	request := history.WatchRequest{Key: key(w.random.IntN(keyCount)), Previous: w.random.IntN(2) == 0}
	switch w.random.IntN(3) {
	case 0:
		request.End = key(keyCount)
	case 1:
		request.Key, request.End = "\x00", "\x00"
	}
	newest := max(w.recorder.Newest(), w.oldest)
	switch w.random.IntN(4) {
	case 0:
		request.Revision = newest + 1 + w.random.Int64N(20)
	case 1, 2:
		// Now and then one that is compacted.
		oldest := max(w.oldest, w.recorder.Compacted()-3)
		request.Revision = oldest + w.random.Int64N(max(newest-oldest, 0)+1)
	}
	request.Silent = w.random.IntN(2) == 0
	switch w.random.IntN(6) {
	case 0:
		request.NoPuts = true
	case 1:
		request.NoDeletes = true
	}
	return request
}

func options(request history.WatchRequest) []clientv3.OpOption {
	options := []clientv3.OpOption{clientv3.WithRev(request.Revision), clientv3.WithCreatedNotify()}
	if !request.Silent {
		options = append(options, clientv3.WithProgressNotify())
	}
	if request.End != "" {
		options = append(options, clientv3.WithRange(request.End))
	}
	if request.Previous {
		options = append(options, clientv3.WithPrevKV(), clientv3.WithFragment())
	}
	if request.NoPuts {
		options = append(options, clientv3.WithFilterPut())
	}
	if request.NoDeletes {
		options = append(options, clientv3.WithFilterDelete())
	}
	return options
}
