// Just enough of gRPC over HTTP/2 for a cheap runaway: no goroutine for a call, and responses are skipped unparsed.

package main

import (
	"bufio"
	"bytes"
	"context"
	"crypto/tls"
	"encoding/binary"
	"fmt"
	"io"
	"net"
	"net/netip"
	"sync"
	"syscall"
	"time"

	"golang.org/x/net/http2"
	"golang.org/x/net/http2/hpack"
	"golang.org/x/sys/unix"
	"google.golang.org/protobuf/proto"
)

const (
	frameBytes    = 16384
	receiveWindow = 4 << 20
)

type request struct {
	method string
	body   []byte
	writes bool // Whether the body counts against the option -written.
	open   bool // Whether the client's side stays open, as for a watch.
	enough int  // If not 0, the call is cancelled as a success after so many bytes.
}

type stream struct {
	request
	id                uint32
	unsent            []byte
	window, got, owed int
	timer             *time.Timer
	then              func()
}

// connection is guarded by its mutex, which is also held while its callbacks run.
type connection struct {
	mutex                      sync.Mutex
	socket                     *net.TCPConn
	link                       net.Conn // The socket, or TLS on it.
	scheme, token              string
	deadline                   time.Duration
	out, head                  bytes.Buffer
	framer                     *http2.Framer
	encoder                    *hpack.Encoder
	decoder                    *hpack.Decoder
	status, message            string
	wake                       chan bool
	streams                    map[uint32]*stream
	blocked                    []*stream
	nextID                     uint32
	window, streamWindow, owed int
	closed                     bool
}

func pack(message proto.Message) []byte {
	data, err := proto.Marshal(message)
	must(err)
	return append(binary.BigEndian.AppendUint32([]byte{0}, uint32(len(data))), data...)
}

// route says how the runaway reaches the members.
type route struct {
	addresses []string
	tls       *tls.Config // It is nil for plain text.
	token     string
}

// source returns the address of one of a flood's clients. They begin at 127.0.0.2, so that a server can tell them from
// the polite client by their addresses.
func source(client int) net.IP {
	if *oneHost {
		return net.IPv4(127, 0, 0, byte(1+client))
	}
	return net.IPv4(127, 0, 0, byte(2+client))
}

// dial opens a flood's connection with the given number.
func (r route) dial(number, client int, deadline time.Duration) (*connection, error) {
	address := r.addresses[number%len(r.addresses)]
	if target, err := netip.ParseAddrPort(address); err != nil || !target.Addr().IsLoopback() {
		must(fmt.Errorf("%s is not an address on loopback", address))
	}
	dialer := net.Dialer{LocalAddr: &net.TCPAddr{IP: source(client)}, Timeout: 5 * time.Second, Control: func(_, _ string, raw syscall.RawConn) error {
		return raw.Control(func(fd uintptr) { _ = unix.SetsockoptInt(int(fd), unix.IPPROTO_IP, unix.IP_BIND_ADDRESS_NO_PORT, 1) })
	}}
	socket, err := dialer.Dial("tcp", address)
	if err != nil {
		return nil, err
	}
	c := &connection{socket: socket.(*net.TCPConn), deadline: deadline, wake: make(chan bool, 1), streams: map[uint32]*stream{}, nextID: 1, window: 65535, streamWindow: 65535}
	_ = c.socket.SetLinger(0) // Closed connections must not use up the ports.
	c.link, c.scheme = socket, "http"
	if r.tls != nil {
		secured := tls.Client(socket, r.tls)
		ctx, cancel := context.WithTimeout(context.Background(), dialer.Timeout)
		defer cancel()
		if err := secured.HandshakeContext(ctx); err != nil {
			socket.Close()
			return nil, err
		}
		c.link, c.scheme = secured, "https"
	}
	c.token = r.token
	c.framer, c.encoder = http2.NewFramer(&c.out, nil), hpack.NewEncoder(&c.head)
	c.decoder = hpack.NewDecoder(4096, func(field hpack.HeaderField) {
		switch field.Name {
		case "grpc-status":
			c.status = field.Value
		case "grpc-message":
			c.message = field.Value
		}
	})
	c.out.WriteString(http2.ClientPreface)
	_ = c.framer.WriteSettings(http2.Setting{ID: http2.SettingInitialWindowSize, Val: receiveWindow})
	_ = c.framer.WriteWindowUpdate(0, 4*receiveWindow)
	return c, nil
}

func (c *connection) close() { c.closed = true; c.socket.Close() }

// call sends a request, and runs then when the call has ended in any way, unless the connection has.
func (c *connection) call(r request, then func()) {
	if c.closed || spent.Load() {
		return
	}
	s := &stream{request: r, id: c.nextID, unsent: r.body, window: c.streamWindow, then: then}
	c.nextID += 2
	c.streams[s.id] = s
	c.head.Reset()
	for _, field := range [][2]string{{":method", "POST"}, {":scheme", c.scheme}, {":path", "/etcdserverpb." + r.method}, {":authority", "crowd"}, {"content-type", "application/grpc"}, {"te", "trailers"}} {
		_ = c.encoder.WriteField(hpack.HeaderField{Name: field[0], Value: field[1]})
	}
	if c.token != "" {
		_ = c.encoder.WriteField(hpack.HeaderField{Name: "token", Value: c.token})
	}
	if c.deadline > 0 {
		_ = c.encoder.WriteField(hpack.HeaderField{Name: "grpc-timeout", Value: fmt.Sprint(c.deadline.Milliseconds(), "m")})
		s.timer = time.AfterFunc(c.deadline, func() { c.locked(func() { c.end(s, "its own deadline", true) }) })
	}
	_ = c.framer.WriteHeaders(http2.HeadersFrameParam{StreamID: s.id, BlockFragment: c.head.Bytes(), EndHeaders: true})
	if len(c.blocked) > 0 || !c.send(s) {
		c.blocked = append(c.blocked, s)
	}
}

// send writes as much of a request as flow control allows, and returns whether that was all.
func (c *connection) send(s *stream) bool {
	for len(s.unsent) > 0 {
		n := min(len(s.unsent), frameBytes, s.window, c.window)
		if n <= 0 {
			return false
		}
		_ = c.framer.WriteData(s.id, n == len(s.unsent) && !s.open, s.unsent[:n])
		s.unsent, s.window, c.window = s.unsent[n:], s.window-n, c.window-n
	}
	return true
}

func (c *connection) end(s *stream, failure string, reset bool) {
	if c.streams[s.id] == nil || c.closed {
		return
	}
	delete(c.streams, s.id)
	if s.timer != nil {
		s.timer.Stop()
	}
	if reset {
		_ = c.framer.WriteRSTStream(s.id, http2.ErrCodeCancel)
	}
	writeBytes := 0
	if s.writes && len(s.unsent) == 0 {
		writeBytes = len(s.body)
	}
	s.unsent = nil
	count(failure, writeBytes)
	s.then()
}

// locked runs work under the mutex, and has what it has written sent.
func (c *connection) locked(work func()) {
	c.mutex.Lock()
	defer c.mutex.Unlock()
	work()
	for len(c.blocked) > 0 && c.send(c.blocked[0]) {
		c.blocked = c.blocked[1:]
	}
	if c.out.Len() > 64<<20 { // The server has stopped reading, and the calls' deadlines keep adding to this.
		c.close()
	}
	if c.out.Len() > 0 || c.closed {
		select {
		case c.wake <- true:
		default:
		}
	}
}

func (c *connection) write() {
	var sending bytes.Buffer
	for closed := false; !closed; {
		<-c.wake
		sending.Reset()
		c.mutex.Lock()
		sending, c.out, closed = c.out, sending, c.closed
		c.mutex.Unlock()
		if _, err := c.link.Write(sending.Bytes()); err != nil {
			return
		}
	}
}

var readers = sync.Pool{New: func() any { return bufio.NewReaderSize(nil, 128<<10) }}

// serve calls begin, and reads frames until the connection ends.
func (c *connection) serve(begin func(*connection)) {
	go c.write()
	c.locked(func() { begin(c) })
	reader := readers.Get().(*bufio.Reader)
	defer readers.Put(reader)
	reader.Reset(c.link)
	defer c.locked(func() {
		if !c.closed {
			count("the connection has ended", 0)
		}
		c.close()
	})
	for head := make([]byte, 9); ; {
		if _, err := io.ReadFull(reader, head); err != nil {
			return
		}
		payload, err := reader.Peek(int(binary.BigEndian.Uint32(head) >> 8))
		if err != nil {
			return
		}
		c.locked(func() {
			c.handle(http2.FrameType(head[3]), http2.Flags(head[4]), binary.BigEndian.Uint32(head[5:]), payload)
		})
		_, _ = reader.Discard(len(payload))
	}
}

func (c *connection) handle(kind http2.FrameType, flags http2.Flags, id uint32, payload []byte) {
	s := c.streams[id]
	switch kind {
	case http2.FrameData:
		received.Add(int64(len(payload)))
		c.credit(0, &c.owed, len(payload))
		if s != nil {
			c.credit(id, &s.owed, len(payload))
			if s.got += len(payload); s.enough > 0 && s.got >= s.enough {
				c.end(s, "", true)
			}
		}
	case http2.FrameHeaders:
		if flags.Has(http2.FlagHeadersPriority) {
			payload = payload[5:]
		}
		c.status, c.message = "", ""
		_, _ = c.decoder.Write(payload)
		_ = c.decoder.Close()
		if s != nil && flags.Has(http2.FlagHeadersEndStream) {
			failure := ""
			if c.status != "0" {
				failure = "status " + c.status + " " + c.message
			}
			c.end(s, failure, s.open || len(s.unsent) > 0)
		}
	case http2.FrameRSTStream:
		if s != nil {
			c.end(s, "reset with "+http2.ErrCode(binary.BigEndian.Uint32(payload)).String(), false)
		}
	case http2.FrameWindowUpdate:
		if more := int(binary.BigEndian.Uint32(payload)); id == 0 {
			c.window += more
		} else if s != nil {
			s.window += more
		}
	case http2.FrameSettings:
		for ; len(payload) >= 6; payload = payload[6:] {
			if value := int(binary.BigEndian.Uint32(payload[2:])); http2.SettingID(binary.BigEndian.Uint16(payload)) == http2.SettingInitialWindowSize {
				for _, s := range c.streams {
					s.window += value - c.streamWindow
				}
				c.streamWindow = value
			}
		}
		if !flags.Has(http2.FlagSettingsAck) {
			_ = c.framer.WriteSettingsAck()
		}
	case http2.FramePing:
		if !flags.Has(http2.FlagPingAck) {
			_ = c.framer.WritePing(true, [8]byte(payload))
		}
	case http2.FrameGoAway:
		count("GOAWAY "+string(payload[8:]), 0)
		c.close()
	}
}

// credit gives the server back its window, a quarter at a time.
func (c *connection) credit(id uint32, owed *int, bytes int) {
	if *owed += bytes; *owed >= receiveWindow/4 {
		_ = c.framer.WriteWindowUpdate(id, uint32(*owed))
		*owed = 0
	}
}
