package wire

import (
	"os"
	"sync"
	"sync/atomic"
	"time"
)

const (
	// queueBytesMax is the buffer of a slow link. Further packets are dropped, as a router drops them.
	queueBytesMax = 256 << 10
	// burst is the unused time that a link may make up for, because a sleep is never exact.
	burst     = 5 * time.Millisecond
	stallPoll = 10 * time.Millisecond
)

// queue delivers the packets of a slow or stalled link in order. It is safe for concurrent use.
type queue struct {
	target    *os.File
	condition *atomic.Pointer[Condition]

	mu      sync.Mutex
	packets [][]byte
	bytes   int
	// draining is true while a goroutine delivers the packets.
	draining bool
}

func (q *queue) add(packet []byte) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.bytes+len(packet) > queueBytesMax {
		return
	}
	q.packets = append(q.packets, packet)
	q.bytes += len(packet)
	if !q.draining {
		q.draining = true
		go q.drain()
	}
}

// next removes the oldest packet. It returns nil if the queue is empty, which ends the draining.
func (q *queue) next() []byte {
	q.mu.Lock()
	defer q.mu.Unlock()
	if len(q.packets) == 0 {
		q.draining = false
		return nil
	}
	packet := q.packets[0]
	q.packets = q.packets[1:]
	q.bytes -= len(packet)
	return packet
}

func (q *queue) drain() {
	free := time.Now()
	for packet := q.next(); packet != nil; packet = q.next() {
		for q.condition.Load().Stalled {
			time.Sleep(stallPoll)
		}
		condition := q.condition.Load()
		deliver(q.target, packet, condition.Delay)
		if condition.BytesPerSecond > 0 {
			if earliest := time.Now().Add(-burst); free.Before(earliest) {
				free = earliest
			}
			free = free.Add(time.Duration(len(packet)) * time.Second / time.Duration(condition.BytesPerSecond))
			time.Sleep(time.Until(free))
		}
	}
}

// deliver writes a packet to an interface. A packet that the interface rejects is lost, as on any network.
func deliver(target *os.File, packet []byte, delay time.Duration) {
	if delay == 0 {
		_, _ = target.Write(packet)
		return
	}
	time.AfterFunc(delay, func() { _, _ = target.Write(packet) })
}
