package wire

import (
	"encoding/binary"
	"net/netip"
	"os"
	"slices"
)

const (
	// headerBytes is the length of an IPv4 header and of a TCP header without options.
	headerBytes = 20
	protocolTCP = 6

	flagSYN = 0x02
	flagRST = 0x04
	flagACK = 0x10
)

// flow is one direction of a connection.
type flow struct{ source, target netip.AddrPort }

func (f flow) reversed() flow { return flow{f.target, f.source} }

// Segment is the TCP part of a packet.
type Segment struct {
	Link
	// Payload is valid only until the next packet is read.
	Payload []byte

	flow
	sequence, acknowledged uint32
	flags                  byte
}

// parseSegment returns false for an IPv4 packet that has no TCP header.
func parseSegment(link Link, packet []byte) (Segment, bool) {
	start := 4 * int(packet[0]&0x0f)
	if packet[9] != protocolTCP || len(packet) < start+headerBytes {
		return Segment{}, false
	}
	tcp := packet[start:]
	return Segment{
		Link: link, Payload: tcp[min(len(tcp), 4*int(tcp[12]>>4)):],
		flow: flow{
			netip.AddrPortFrom(netip.AddrFrom4([4]byte(packet[12:])), binary.BigEndian.Uint16(tcp)),
			netip.AddrPortFrom(netip.AddrFrom4([4]byte(packet[16:])), binary.BigEndian.Uint16(tcp[2:])),
		},
		sequence: binary.BigEndian.Uint32(tcp[4:]), acknowledged: binary.BigEndian.Uint32(tcp[8:]), flags: tcp[13],
	}, true
}

// FromDialler reports whether the sender has opened the connection. Servers have to listen below the
// ports that the system gives to connections.
func (s Segment) FromDialler() bool { return s.source.Port() > s.target.Port() }

// refuse responds to the segment with a reset, as a closed port does.
func (s Segment) refuse(sender *os.File) {
	if s.flags&flagRST != 0 {
		return
	}
	const version, hops = 0x45, 64
	addresses := slices.Concat(s.target.Addr().AsSlice(), s.source.Addr().AsSlice())
	ip := append([]byte{version, 0, 0, 2 * headerBytes, 0, 0, 0, 0, hops, protocolTCP, 0, 0}, addresses...)
	binary.BigEndian.PutUint16(ip[10:], checksum(ip))

	tcp := make([]byte, headerBytes)
	binary.BigEndian.PutUint16(tcp, s.target.Port())
	binary.BigEndian.PutUint16(tcp[2:], s.source.Port())
	tcp[12], tcp[13] = headerBytes/4<<4, flagRST
	if s.flags&flagACK != 0 {
		binary.BigEndian.PutUint32(tcp[4:], s.acknowledged)
	} else {
		binary.BigEndian.PutUint32(tcp[8:], s.sequence+1)
		tcp[13] |= flagACK
	}
	binary.BigEndian.PutUint16(tcp[16:], checksum(slices.Concat(addresses, []byte{0, protocolTCP, 0, headerBytes}, tcp)))
	deliver(sender, append(ip, tcp...), 0)
}

// checksum returns the Internet checksum of an even number of bytes.
func checksum(data []byte) uint16 {
	var sum uint32
	for word := range slices.Chunk(data, 2) {
		sum += uint32(binary.BigEndian.Uint16(word))
		sum = sum&0xffff + sum>>16
	}
	return ^uint16(sum)
}
