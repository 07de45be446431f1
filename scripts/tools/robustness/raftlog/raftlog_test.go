package raftlog

import (
	"hash/crc32"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"io.lattice/tools/robustness/message"
)

func command(index int64) []byte { return message.Integer(entryIndex, index) }

func configuration(index int64, voter string) []byte {
	peers := message.Texts(configurationPeers, string(message.Texts(peerID, voter)))
	return append(command(index), message.Texts(entryConfiguration, string(peers))...)
}

func TestTheNewestConfigurationOfLogAndSnapshotCounts(t *testing.T) {
	torn := segmentOf(configuration(0, "right"), configuration(1, "wrong"))
	for name, files := range map[string]map[string][]byte{
		"several segments": {
			"log_9-9":           segmentOf(configuration(9, "wrong")),
			"log_10-11":         segmentOf(configuration(10, "wrong"), configuration(11, "right")),
			"log_inprogress_12": append(segmentOf(command(12)), 0, 0, 0, 0, 0, 0),
		},
		"a torn record":       {"log_inprogress_0": append(torn[:len(torn)-crc32.Size], 0, 0, 0, 0)},
		"a contradicted copy": {"log_5-5": segmentOf(configuration(5, "right")), "raft-meta.conf": configuration(5, "wrong")},
		"a purged log":        {"log_9-9": segmentOf(command(9)), "raft-meta.conf": configuration(7, "right")},
		"a newer snapshot":    {"log_5-5": segmentOf(configuration(5, "wrong")), "raft-meta.conf": configuration(7, "right")},
	} {
		dir := t.TempDir()
		for file, content := range files {
			if err := os.WriteFile(filepath.Join(dir, file), content, 0o644); err != nil {
				t.Fatal(err)
			}
		}

		found, err := Folder(dir).Configuration()

		if err != nil || !slices.Equal(found.Voters, []string{"right"}) {
			t.Errorf("%s: found %v, %v", name, found, err)
		}
	}
}
