// Agelog appends copies of one entry to the Raft logs of a stopped node that is the only member of its groups.
package main

import (
	"flag"
	"fmt"
	"os"

	"io.lattice/tools/robustness/raftlog"
)

func main() {
	key := flag.String("key", "", "the last entry that contains this key is copied")
	copies := flag.Int("copies", 1, "the number of copies in each log")
	segmentBytes := flag.Int("segment-bytes", 8<<20, "the size of the node's segments")
	flag.Parse()
	for _, folder := range flag.Args() {
		if err := extend(raftlog.Folder(folder), *key, *copies, *segmentBytes); err != nil {
			fmt.Fprintln(os.Stderr, "agelog:", err)
			os.Exit(1)
		}
	}
}

func extend(log raftlog.Folder, key string, copies, segmentBytes int) error {
	tail, err := log.Tail()
	if err != nil {
		return err
	}
	model := tail.Find(key)
	if model == nil {
		return fmt.Errorf("the last segment of %s has no entry with %q", log, key)
	}
	return tail.Extend(model, copies, segmentBytes)
}
