package backup

import (
	"compress/gzip"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"

	"go.etcd.io/etcd/api/v3/mvccpb"
	"google.golang.org/protobuf/encoding/protowire"

	"io.lattice/tools/robustness/history"
	"io.lattice/tools/robustness/message"
)

// The numbers of the fields in history.proto.
const (
	recordChange = 1

	changeRevision = 1
	changeKey      = 3
	changeDeleted  = 4
	changeValue    = 5
	changeCreate   = 6
	changeVersion  = 7
	changeLease    = 8
)

// ReadTimeline reads all finished objects in a timeline's folder, to which nobody may write meanwhile.
// It unpacks the bases in the directory scratch.
func ReadTimeline(folder, scratch string) (history.Timeline, error) {
	var timeline history.Timeline
	entries, err := os.ReadDir(folder)
	if err != nil {
		return timeline, err
	}
	for _, entry := range entries {
		name := entry.Name()
		if strings.HasSuffix(name, ".tmp") {
			continue
		}
		content, err := gunzip(filepath.Join(folder, name))
		if err == nil && strings.HasPrefix(name, "base-") {
			err = addBase(&timeline, name, content, filepath.Join(scratch, name))
		} else if err == nil {
			err = addSegment(&timeline, name, content)
		}
		if err != nil {
			return timeline, fmt.Errorf("%s can't be read: %w", filepath.Join(folder, name), err)
		}
	}
	return timeline, nil
}

func gunzip(path string) ([]byte, error) {
	file, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	unpacked, err := gzip.NewReader(file)
	if err != nil {
		return nil, err
	}
	return io.ReadAll(unpacked)
}

func addBase(timeline *history.Timeline, name string, content []byte, scratch string) error {
	var sequence, revision int64
	if _, err := fmt.Sscanf(name, "base-%d-%d-", &sequence, &revision); err != nil {
		return err
	}
	if err := os.WriteFile(scratch, content, 0o600); err != nil {
		return err
	}
	base := history.Snapshot{Node: name, Revision: revision}
	err := errors.Join(base.ReadSnapshot(scratch), os.Remove(scratch))
	timeline.Bases = append(timeline.Bases, base)
	return err
}

func addSegment(timeline *history.Timeline, name string, content []byte) error {
	segment := history.Segment{Name: name}
	var sequence int64
	if _, err := fmt.Sscanf(name, "log-%d-%d-%d-", &sequence, &segment.First, &segment.Last); err != nil {
		return err
	}
	records := content[:max(0, len(content)-sha256.Size)]
	if sum := sha256.Sum256(records); string(sum[:]) != string(content[len(records):]) {
		return errors.New("the checksum is wrong")
	}
	for header := true; len(records) > 0; header = false {
		encoded, size := protowire.ConsumeBytes(records)
		if size < 0 {
			return protowire.ParseError(size)
		}
		records = records[size:]
		record, err := message.Decode(encoded)
		if err != nil {
			return err
		}
		if header || !record.Has(recordChange) {
			continue
		}
		change, err := message.Decode(record.Bytes(recordChange))
		if err != nil {
			return err
		}
		segment.Events = append(segment.Events, eventOf(change))
	}
	timeline.Segments = append(timeline.Segments, segment)
	return nil
}

func eventOf(change message.Message) history.Event {
	return history.Event{
		Deletion: change.Number(changeDeleted) != 0,
		KV: history.FromEtcd(&mvccpb.KeyValue{
			Key: change.Bytes(changeKey), Value: change.Bytes(changeValue), CreateRevision: change.Number(changeCreate),
			ModRevision: change.Number(changeRevision), Version: change.Number(changeVersion), Lease: change.Number(changeLease),
		}),
	}
}
