// Robustness lets clients of many kinds use a real cluster while faults befall it at random, and checks after each round that
// everything they saw is what etcd promises.
//
//	robustness --program dist/lattice/bin/lattice --rounds 10 --seed 7
//	robustness --etcd --program .tools/etcd --rounds 10 --seed 7
//
// Round i has the seed S+i-1, which also chooses the conditions of its cluster. A failing round prints
// the command that repeats it. Everything runs in network, process and mount namespaces of its own,
// which needs root or a kernel that lets users make them.
//
// Exit status: 0 every promise was kept, 1 one was broken, 2 wrong usage, 3 the harness itself failed.
package main

import (
	"errors"
	"flag"
	"fmt"
	"os"

	"io.lattice/tools/robustness/cluster"
)

func main() {
	s, err := parse(os.Args[1:])
	if err != nil {
		if !errors.Is(err, flag.ErrHelp) {
			fmt.Fprintln(os.Stderr, "robustness:", err)
		}
		os.Exit(2)
	}
	if status, isolated := isolate(); !isolated {
		os.Exit(status)
	}
	cluster.Patience = s.patience
	total, err := play(s)
	if err != nil {
		fmt.Fprintln(os.Stderr, "robustness:", err)
		os.Exit(3)
	}
	fmt.Println(total)
	if total.violations > 0 {
		os.Exit(1)
	}
}
