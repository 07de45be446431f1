package wire

import (
	"os"
	"slices"
	"sync"
	"time"
)

const (
	// collecting is how long a sender goes on writing to a broken connection. It is just below TCP's shortest
	// timeout, so the first retransmission meets the reset.
	collecting = 190 * time.Millisecond
	// lingering is how long a receiver has for late bytes before it can learn that their connection is broken.
	lingering = time.Second
)

// Breaker breaks connections between nodes as a proxy can: the sender gets a reset, while the receiver
// notices nothing and gets the last bytes much later. It is safe for concurrent use.
type Breaker struct {
	mu       sync.Mutex
	traps    []*Trap
	remnants map[flow]*Remnant
	arrivals []Arrival
}

// Trap chooses the segments at which connections break.
type Trap struct {
	// Kind names what the trap catches.
	Kind string
	// Catches is called for one segment with a payload at a time.
	Catches func(Segment) bool
}

// Remnant is the last bytes of a broken connection. The sender's congestion window bounds them.
type Remnant struct {
	Kind   string
	Broken time.Time

	receiver *os.File
	// first is the sequence number of the first byte.
	first              uint32
	packets            [][]byte
	delivered, arrived bool
}

// Arrival describes late bytes that their receiver has acknowledged. One that has restarted meanwhile does not.
type Arrival struct {
	Kind  string
	Delay time.Duration
}

// Set lets a trap break connections until Remove.
func (b *Breaker) Set(trap *Trap) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.traps = append(b.traps, trap)
}

// Remove ends a trap. The bytes that it has caught still wait for Deliver.
func (b *Breaker) Remove(trap *Trap) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.traps = slices.DeleteFunc(b.traps, func(other *Trap) bool { return other == trap })
}

// Deliver passes the chosen remnants to their receivers.
func (b *Breaker) Deliver(chosen func(*Remnant) bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for key, remnant := range b.remnants {
		if remnant.delivered || !chosen(remnant) {
			continue
		}
		remnant.delivered = true
		for _, packet := range remnant.packets {
			deliver(remnant.receiver, packet, 0)
		}
		time.AfterFunc(lingering, func() {
			b.mu.Lock()
			defer b.mu.Unlock()
			delete(b.remnants, key)
		})
	}
}

// TakeArrivals returns the arrivals since its last call.
func (b *Breaker) TakeArrivals() []Arrival {
	b.mu.Lock()
	defer b.mu.Unlock()
	taken := b.arrivals
	b.arrivals = nil
	return taken
}

// intercept handles a packet and returns true if its connection is broken, or breaks now.
func (b *Breaker) intercept(s Segment, packet []byte, sender, receiver *os.File) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	if s.flags&flagSYN != 0 {
		// A new connection may get the ports of a broken one.
		delete(b.remnants, s.flow)
		delete(b.remnants, s.reversed())
	}
	if remnant := b.remnants[s.reversed()]; remnant != nil {
		if remnant.delivered && !remnant.arrived && s.flags&(flagACK|flagRST) == flagACK && int32(s.acknowledged-remnant.first) > 0 {
			remnant.arrived = true
			b.arrivals = append(b.arrivals, Arrival{remnant.Kind, time.Since(remnant.Broken)})
		}
		return true
	}
	remnant := b.remnants[s.flow]
	if remnant == nil {
		i := slices.IndexFunc(b.traps, func(trap *Trap) bool { return len(s.Payload) > 0 && trap.Catches(s) })
		if i < 0 {
			return false
		}
		remnant = &Remnant{Kind: b.traps[i].Kind, Broken: time.Now(), receiver: receiver, first: s.sequence}
		b.remnants[s.flow] = remnant
	}
	if len(remnant.packets) > 0 && time.Since(remnant.Broken) > collecting {
		s.refuse(sender)
	} else if len(s.Payload) > 0 {
		remnant.packets = append(remnant.packets, slices.Clone(packet))
	}
	return true
}
