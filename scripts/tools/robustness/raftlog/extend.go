package raftlog

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"os"
	"path/filepath"
	"slices"

	"google.golang.org/protobuf/encoding/protowire"

	"io.lattice/tools/robustness/message"
)

// Tail is the last segment of a member that is not running.
type Tail struct {
	segment
	entries [][]byte
}

// Tail reads the last segment.
func (f Folder) Tail() (Tail, error) {
	segments, err := f.segments()
	if len(segments) == 0 {
		return Tail{}, errors.Join(fmt.Errorf("%s has no segment", f), err)
	}
	last := segments[len(segments)-1]
	content, err := os.ReadFile(last.path)
	return Tail{last, entries(content)}, err
}

// Last returns the last entry, or nil if the segment is empty.
func (t Tail) Last() []byte {
	if len(t.entries) == 0 {
		return nil
	}
	return t.entries[len(t.entries)-1]
}

// Find returns the last entry that contains a text, or nil.
func (t Tail) Find(text string) []byte {
	for _, entry := range slices.Backward(t.entries) {
		if bytes.Contains(entry, []byte(text)) {
			return entry
		}
	}
	return nil
}

// Extend appends copies of one of the segment's commands, as if its leader had replicated them. The new open
// segment is full, which is the hardest case for a start.
func (t Tail) Extend(model []byte, count, segmentBytes int) error {
	entry, err := message.Decode(model)
	if err != nil {
		return err
	}
	// A node computes an entry's size from its parsed form, so no field may occur twice.
	uncalled, err := withoutField(entry.Bytes(entryCommand), commandCall)
	if err != nil {
		return err
	}
	first := t.first + int64(len(t.entries))
	copies := make([][]byte, count)
	for i := range copies {
		index := first + int64(i)
		command := slices.Concat(uncalled, message.Integer(commandCall, index))
		copies[i] = slices.Concat(message.Integer(entryTerm, entry.Number(entryTerm)), message.Integer(entryIndex, index),
			message.Texts(entryCommand, string(command)))
	}
	perSegment := (segmentBytes - len(header)) / (protowire.SizeBytes(len(copies[count-1])) + crc32.Size)
	errs := []error{os.Remove(t.path), t.write(t.first, t.entries, false)}
	for end := count; end > 0; end -= perSegment {
		start := max(0, end-perSegment)
		errs = append(errs, t.write(first+int64(start), copies[start:end], end == count))
	}
	return errors.Join(errs...)
}

func withoutField(encoded []byte, unwanted protowire.Number) (kept []byte, err error) {
	for len(encoded) > 0 {
		number, _, length := protowire.ConsumeField(encoded)
		if length < 0 {
			return nil, protowire.ParseError(length)
		}
		if number != unwanted {
			kept = append(kept, encoded[:length]...)
		}
		encoded = encoded[length:]
	}
	return kept, nil
}

func (t Tail) write(first int64, entries [][]byte, open bool) error {
	name := fmt.Sprintf("log_%d-%d", first, first+int64(len(entries))-1)
	if open {
		name = fmt.Sprintf("log_inprogress_%d", first)
	}
	return os.WriteFile(filepath.Join(filepath.Dir(t.path), name), segmentOf(entries...), 0o600)
}

func segmentOf(entries ...[]byte) []byte {
	content := []byte(header)
	for _, entry := range entries {
		record := protowire.AppendBytes(nil, entry)
		content = binary.BigEndian.AppendUint32(append(content, record...), crc32.Checksum(record, castagnoli))
	}
	return content
}
