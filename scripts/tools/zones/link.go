// The delayed way to a member's peer port.

package main

import (
	"net"
	"slices"
	"sync/atomic"
	"syscall"
	"time"
)

// link passes connections on to an address, and delays each direction.
type link struct{ oneWayNanos atomic.Int64 }

func (l *link) serve(listener net.Listener, target string) {
	for {
		near, err := listener.Accept()
		if err != nil {
			return
		}
		far, err := net.Dial("tcp", target)
		if err != nil {
			near.Close()
			continue
		}
		go l.carry(near, far)
		go l.carry(far, near)
	}
}

type piece struct {
	due  time.Time
	data []byte
}

func (l *link) carry(from, to net.Conn) {
	pieces := make(chan piece, 4096)
	defer close(pieces)
	go deliver(pieces, from, to)
	for buffer := make([]byte, 1<<16); ; {
		n, err := from.Read(buffer)
		if err != nil {
			return
		}
		pieces <- piece{time.Now().Add(time.Duration(l.oneWayNanos.Load())), slices.Clone(buffer[:n])}
	}
}

func deliver(pieces <-chan piece, from, to net.Conn) {
	defer to.Close()
	for p := range pieces {
		// Go's timers are too coarse for half a millisecond. An interrupted sleep is repeated.
		for time.Until(p.due) > 0 {
			wait := syscall.NsecToTimespec(int64(time.Until(p.due)))
			_ = syscall.Nanosleep(&wait, nil)
		}
		if _, err := to.Write(p.data); err != nil {
			from.Close()
		}
	}
}
