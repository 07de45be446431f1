// Package wire is the network between nodes and clients: each has an interface whose packets this program carries, so that any
// of them can be lost, late or slow, in one direction alone too.
package wire

import (
	"fmt"
	"math/rand/v2"
	"net/netip"
	"os"
	"slices"
	"sync"
	"sync/atomic"
	"time"
)

// Clients is the place of all clients; nodes count from 0.
const Clients = -1

// secondClientHost is the last byte of the clients' second address. No wire has that many nodes.
const secondClientHost = 250

// DialFailure says how connections fail. Of two failures, the greater one wins.
type DialFailure int

const (
	// Refused connections are reset, as by a closed port.
	Refused DialFailure = iota + 1
	// Dropped connections lose all packets, as behind a firewall.
	Dropped
)

// Condition of a connection in one direction.
type Condition struct {
	// Loss is the share of packets that are lost, 0 to 1.
	Loss  float64
	Delay time.Duration
	// BytesPerSecond limits the link's rate; 0 is no limit.
	BytesPerSecond int
	// Stalled links hold their packets back.
	Stalled bool
	// Dials befalls both directions of the connections that the link's first node opens or has opened to its second node.
	Dials DialFailure
}

func (c Condition) and(other Condition) Condition {
	rate := c.BytesPerSecond
	if rate == 0 || other.BytesPerSecond != 0 && other.BytesPerSecond < rate {
		rate = other.BytesPerSecond
	}
	return Condition{
		Loss: 1 - (1-c.Loss)*(1-other.Loss), Delay: c.Delay + other.Delay,
		BytesPerSecond: rate, Stalled: c.Stalled || other.Stalled, Dials: max(c.Dials, other.Dials),
	}
}

// Link is the way from one place to another.
type Link struct{ From, To int }

// Wire connects a number of nodes and the clients.
type Wire struct {
	Breaker Breaker

	// ends has the clients' last.
	ends []*end

	mu     sync.Mutex
	faults map[*Fault]bool
}

type end struct {
	address   netip.Addr
	device    *os.File
	namespace *namespace
	// conditions of the ways to each end.
	conditions []atomic.Pointer[Condition]
}

// New makes the interfaces: one in a new namespace for each node, and the clients' in that of this program.
func New(nodes int) (*Wire, error) {
	w := &Wire{Breaker: Breaker{remnants: map[flow]*Remnant{}}, faults: map[*Fault]bool{}}
	for i := range nodes + 1 {
		e := &end{address: netip.AddrFrom4([4]byte{10, 35, 0, byte(i + 1)}), conditions: make([]atomic.Pointer[Condition], nodes+1)}
		for to := range e.conditions {
			e.conditions[to].Store(&Condition{})
		}
		open := func() (err error) {
			e.device, err = openDevice(fmt.Sprintf("wire%d", i), e.address)
			return err
		}
		var err error
		if i < nodes {
			e.namespace, err = newNamespace(open)
		} else if err = open(); err == nil {
			err = configure(fmt.Sprintf("wire%d:1", i), w.SecondClientAddress())
		}
		if err != nil {
			return nil, err
		}
		w.ends = append(w.ends, e)
	}
	for from := range w.ends {
		go w.carry(from)
	}
	return w, nil
}

// Address of a node.
func (w *Wire) Address(node int) string { return w.ends[node].address.String() }

// ClientAddress is the address at which nodes reach the clients' side.
func (w *Wire) ClientAddress() string { return w.Address(len(w.ends) - 1) }

// SecondClientAddress is another address of the clients' side. A client has it only if it binds to it.
func (w *Wire) SecondClientAddress() netip.Addr {
	return netip.AddrFrom4([4]byte{10, 35, 0, secondClientHost})
}

// BetweenNodes returns the links from each node to each other one.
func (w *Wire) BetweenNodes() []Link {
	var links []Link
	for from := range len(w.ends) - 1 {
		for to := range len(w.ends) - 1 {
			if from != to {
				links = append(links, Link{from, to})
			}
		}
	}
	return links
}

// Run calls do so that a process that it starts is on the node's side.
func (w *Wire) Run(node int, do func() error) error { return w.ends[node].namespace.run(do) }

// carry takes packets from one end to the others, until the end is closed.
func (w *Wire) carry(from int) {
	source := w.ends[from]
	queues := make([]queue, len(w.ends))
	for to := range queues {
		queues[to].target, queues[to].condition = w.ends[to].device, &source.conditions[to]
	}
	packet := make([]byte, packetMax)
	for {
		length, err := source.device.Read(packet)
		if err != nil {
			return
		}
		// Of IPv4 packets, bytes 16 to 19 are the destination. Others are the kernel's own.
		if length < 20 || packet[0]>>4 != 4 {
			continue
		}
		to := int(packet[19]) - 1
		if packet[19] == secondClientHost {
			to = len(w.ends) - 1
		}
		if to < 0 || to >= len(w.ends) {
			continue
		}
		target := w.ends[to].device
		condition := source.conditions[to].Load()
		switch {
		case condition.Loss > 0 && rand.Float64() < condition.Loss:
		case w.interrupts(Link{w.place(from), w.place(to)}, packet[:length]):
		case condition.BytesPerSecond > 0 || condition.Stalled:
			queues[to].add(slices.Clone(packet[:length]))
		case condition.Delay > 0:
			deliver(target, slices.Clone(packet[:length]), condition.Delay)
		default:
			deliver(target, packet[:length], 0)
		}
	}
}

// interrupts handles a packet and returns true if it belongs to a connection between nodes that fails or is broken.
func (w *Wire) interrupts(link Link, packet []byte) bool {
	segment, isTCP := parseSegment(link, packet)
	if !isTCP || link.From == Clients || link.To == Clients {
		return false
	}
	sender, dialled := w.ends[link.From].device, link
	if !segment.FromDialler() {
		dialled = Link{link.To, link.From}
	}
	failure := w.ends[dialled.From].conditions[dialled.To].Load().Dials
	if failure == Refused {
		segment.refuse(sender)
	}
	return failure != 0 || w.Breaker.intercept(segment, packet, sender, w.ends[link.To].device)
}

// Fault is a bad condition of some links for a while.
type Fault struct {
	wire      *Wire
	links     []Link
	condition Condition
}

// Begin lets links have a condition, beside those of other faults, until End.
func (w *Wire) Begin(condition Condition, links ...Link) *Fault {
	f := &Fault{wire: w, links: links, condition: condition}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.faults[f] = true
	w.apply()
	return f
}

// End heals the links, as far as no other fault has them.
func (f *Fault) End() {
	f.wire.mu.Lock()
	defer f.wire.mu.Unlock()
	delete(f.wire.faults, f)
	f.wire.apply()
}

func (w *Wire) apply() {
	conditions := map[Link]Condition{}
	for f := range w.faults {
		for _, link := range f.links {
			conditions[link] = conditions[link].and(f.condition)
		}
	}
	for from := range w.ends {
		for to := range w.ends {
			condition := conditions[Link{w.place(from), w.place(to)}]
			w.ends[from].conditions[to].Store(&condition)
		}
	}
}

func (w *Wire) place(end int) int {
	if end == len(w.ends)-1 {
		return Clients
	}
	return end
}

// Close removes the interfaces.
func (w *Wire) Close() {
	for _, e := range w.ends {
		_ = e.device.Close()
		if e.namespace != nil {
			_ = e.namespace.file.Close()
		}
	}
}
