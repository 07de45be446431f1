package wire

import (
	"bytes"
	"encoding/binary"
	"io"
	"os"
	"sync/atomic"
	"testing"
)

// testPacket returns a packet of a connection that node 0 has opened to node 1.
func testPacket(fromDialler bool, sequence, acknowledged uint32, payload string) (Segment, []byte) {
	link, ports := Link{0, 1}, []uint16{40000, 25001}
	if !fromDialler {
		link = Link{1, 0}
	}
	packet := make([]byte, 2*headerBytes)
	packet[0], packet[9], packet[15], packet[19] = 0x45, protocolTCP, byte(link.From), byte(link.To)
	tcp := packet[headerBytes:]
	binary.BigEndian.PutUint16(tcp, ports[link.From])
	binary.BigEndian.PutUint16(tcp[2:], ports[link.To])
	binary.BigEndian.PutUint32(tcp[4:], sequence)
	binary.BigEndian.PutUint32(tcp[8:], acknowledged)
	tcp[12], tcp[13] = headerBytes/4<<4, flagACK
	packet = append(packet, payload...)
	segment, _ := parseSegment(link, packet)
	return segment, packet
}

// testDevice returns a file, and a function that returns what was written to it since the last call.
func testDevice(t *testing.T) (*os.File, func() []byte) {
	t.Helper()
	device, err := os.CreateTemp(t.TempDir(), "")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = device.Close() })
	reader := io.NewSectionReader(device, 0, packetMax)
	return device, func() []byte {
		written, err := io.ReadAll(reader)
		if err != nil {
			t.Fatal(err)
		}
		return written
	}
}

func TestTheSenderGetsAResetAndTheReceiverGetsTheLastBytesLater(t *testing.T) {
	sender, toSender := testDevice(t)
	receiver, toReceiver := testDevice(t)
	b := &Breaker{remnants: map[flow]*Remnant{}}
	b.Set(&Trap{Catches: Segment.FromDialler})
	last, packet := testPacket(true, 100, 7, "last")

	b.intercept(last, packet, sender, receiver)
	remnant := b.remnants[last.flow]
	remnant.Broken = remnant.Broken.Add(-2 * collecting)
	b.intercept(last, packet, sender, receiver)

	response := toSender()
	reset, _ := parseSegment(Link{1, 0}, response)
	if reset.flags != flagRST || reset.sequence != 7 || reset.flow != last.reversed() || checksum(response[:headerBytes]) != 0 {
		t.Errorf("the sender got %+v", reset)
	}
	if early := toReceiver(); len(early) > 0 {
		t.Errorf("the receiver got %x too early", early)
	}
	b.Deliver(func(*Remnant) bool { return true })
	if late := toReceiver(); !bytes.Equal(late, packet) {
		t.Errorf("the receiver got %x instead of %x", late, packet)
	}
}

func TestOnlyTheConnectionsOfOneDiallerFail(t *testing.T) {
	w := &Wire{faults: map[*Fault]bool{}}
	for range 3 {
		w.ends = append(w.ends, &end{conditions: make([]atomic.Pointer[Condition], 3)})
	}
	for link, fails := range map[Link]bool{{0, 1}: true, {1, 0}: false} {
		fault := w.Begin(Condition{Dials: Dropped}, link)
		for _, fromDialler := range []bool{true, false} {
			if segment, packet := testPacket(fromDialler, 1, 1, "data"); w.interrupts(segment.Link, packet) != fails {
				t.Errorf("with failing dials on %v, a packet on %v should fail: %v", link, segment.Link, fails)
			}
		}
		fault.End()
	}
}
