package wire

import (
	"bytes"
	"io"
	"os"
	"sync/atomic"
	"testing"
	"time"
)

func newTestQueue(t *testing.T, condition Condition) (*queue, *os.File) {
	t.Helper()
	reader, writer, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _, _ = reader.Close(), writer.Close() })
	q := &queue{target: writer, condition: &atomic.Pointer[Condition]{}}
	q.condition.Store(&condition)
	return q, reader
}

func TestASlowLinkKeepsTheOrderAndIsNoFasterThanItsRate(t *testing.T) {
	q, received := newTestQueue(t, Condition{BytesPerSecond: 1_000_000})
	var sent []byte

	began := time.Now()
	for i := range 11 {
		packet := bytes.Repeat([]byte{byte(i)}, 10_000)
		sent = append(sent, packet...)
		q.add(packet)
	}
	got := make([]byte, len(sent))
	if _, err := io.ReadFull(received, got); err != nil {
		t.Fatal(err)
	}

	if took := time.Since(began); took < 100*time.Millisecond {
		t.Errorf("the last packet arrived behind 100 kB after only %v", took)
	}
	if !bytes.Equal(got, sent) {
		t.Error("the packets arrived in another order")
	}
}

func TestAStalledLinkHoldsPacketsUpToItsBuffer(t *testing.T) {
	q, received := newTestQueue(t, Condition{Stalled: true})

	for range 2 * queueBytesMax / packetMax {
		q.add(make([]byte, packetMax))
	}
	q.mu.Lock()
	held := q.bytes
	q.mu.Unlock()
	q.condition.Store(&Condition{})

	if held > queueBytesMax {
		t.Errorf("the link holds %d bytes", held)
	}
	if _, err := io.ReadFull(received, make([]byte, queueBytesMax)); err != nil {
		t.Error(err)
	}
}
