// Package raftlog reads and extends the files of a member's Raft log without any code of the product.
package raftlog

import (
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"

	"google.golang.org/protobuf/encoding/protowire"

	"io.lattice/tools/robustness/message"
)

// The numbers of the fields in Ratis' Raft.proto.
const (
	entryTerm          = 1
	entryIndex         = 2
	entryCommand       = 3
	entryConfiguration = 4
	configurationPeers = 1
	peerID             = 1
	commandCall        = 15
)

// A segment has a header, and then records: an entry's length, the entry, and the checksum of both.
const header = "RaftLog1"

var (
	segmentName = regexp.MustCompile(`^log_(?:inprogress_)?(\d+)(?:-\d+)?$`)
	castagnoli  = crc32.MakeTable(crc32.Castagnoli)
)

// Folder holds the log of one member of one group.
type Folder string

// Configuration is an entry that names the members.
type Configuration struct {
	Index int64
	// Voters are sorted Raft identities. During a change they are the new voters.
	Voters []string
}

type segment struct {
	path  string
	first int64
}

// segments returns the oldest one first.
func (f Folder) segments() ([]segment, error) {
	files, err := os.ReadDir(string(f))
	if err != nil {
		return nil, err
	}
	var found []segment
	for _, file := range files {
		if name := segmentName.FindStringSubmatch(file.Name()); name != nil {
			first, err := strconv.ParseInt(name[1], 10, 64)
			if err != nil {
				return nil, err
			}
			found = append(found, segment{filepath.Join(string(f), file.Name()), first})
		}
	}
	slices.SortFunc(found, func(a, b segment) int { return cmp.Compare(a.first, b.first) })
	return found, nil
}

// Configuration returns the newest configuration. The file raft-meta.conf stands for the entries that were purged or
// replaced by a snapshot. If the member is running, the call may fail because a segment was just renamed.
func (f Folder) Configuration() (*Configuration, error) {
	logged, err := f.lastInLog()
	if err != nil {
		return nil, err
	}
	kept, err := readEntryFile(filepath.Join(string(f), "raft-meta.conf"))
	switch {
	case err != nil:
		return nil, err
	case kept != nil && (logged == nil || kept.Index > logged.Index):
		return kept, nil
	case logged == nil:
		return nil, fmt.Errorf("%s has no configuration", f)
	}
	return logged, nil
}

func (f Folder) lastInLog() (*Configuration, error) {
	segments, err := f.segments()
	if err != nil {
		return nil, err
	}
	for _, s := range slices.Backward(segments) {
		content, err := os.ReadFile(s.path)
		if err != nil {
			return nil, err
		}
		for _, entry := range slices.Backward(entries(content)) {
			if found, err := decode(entry); found != nil || err != nil {
				return found, err
			}
		}
	}
	return nil, nil
}

// entries splits a segment up to its padding, or up to a record that is being written.
func entries(content []byte) [][]byte {
	var found [][]byte
	for rest := content[min(len(header), len(content)):]; ; {
		entry, size := protowire.ConsumeBytes(rest)
		if len(entry) == 0 || len(rest) < size+crc32.Size || binary.BigEndian.Uint32(rest[size:]) != crc32.Checksum(rest[:size], castagnoli) {
			return found
		}
		found, rest = append(found, entry), rest[size+crc32.Size:]
	}
}

// readEntryFile returns nil if the file does not exist.
func readEntryFile(path string) (*Configuration, error) {
	content, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	return decode(content)
}

// decode returns nil for an entry of another kind.
func decode(encoded []byte) (*Configuration, error) {
	entry, err := message.Decode(encoded)
	if err != nil || !entry.Has(entryConfiguration) {
		return nil, err
	}
	members, err := message.Decode(entry.Bytes(entryConfiguration))
	if err != nil {
		return nil, err
	}
	peers, err := members.Messages(configurationPeers)
	if err != nil {
		return nil, err
	}
	found := &Configuration{Index: entry.Number(entryIndex)}
	for _, peer := range peers {
		found.Voters = append(found.Voters, peer.Text(peerID))
	}
	slices.Sort(found.Voters)
	return found, nil
}
