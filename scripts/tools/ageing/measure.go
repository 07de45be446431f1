package main

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"time"
)

const (
	mib = 1 << 20
	// Linux reports processor time and disk usage in these units on every machine.
	ticksPerSecond, blockBytes = 100, 512
)

// measure takes the larger figures of the first two nodes, which never restart. It then kills and restarts the third.
func measure(ctx context.Context, nodes []*node, number int) (result sample, err error) {
	for _, n := range nodes[:2] {
		own, err := n.holdings(ctx, number)
		if err != nil {
			return result, fmt.Errorf("%s cannot be measured: %w", n.name, err)
		}
		for i := range result {
			result[i] = max(result[i], own[i])
		}
	}
	restarted := nodes[2]
	restarted.kill()
	began := time.Now()
	if err := restarted.start(ctx); err != nil {
		return result, err
	}
	if _, err := restarted.get(ctx, "/readyz"); err != nil {
		return result, err
	}
	result[restartTime] = time.Since(began).Seconds()
	process, err := readStat(restarted.pid)
	result[restartCPU] = (process.userTicks + process.systemTicks) / ticksPerSecond
	return result, err
}

func (n *node) holdings(ctx context.Context, number int) (sample, error) {
	process, statErr := readStat(n.pid)
	files, filesErr := os.ReadDir(fmt.Sprintf("/proc/%d/fd", n.pid))
	stored, diskErr := diskBytes(n.file("disk"))
	live, heapErr := n.liveHeapBytes(ctx, number)
	return sample{
		heap:      live / mib,
		resident:  process.residentPages * float64(os.Getpagesize()) / mib,
		threads:   process.threads,
		openFiles: float64(len(files)),
		disk:      stored / mib,
	}, errors.Join(statErr, filesErr, diskErr, heapErr)
}

// stat has some fields of proc_pid_stat(5).
type stat struct{ userTicks, systemTicks, threads, residentPages float64 }

func readStat(pid int) (s stat, err error) {
	text, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	if err != nil {
		return s, err
	}
	fields := strings.Fields(string(text))
	_, err = fmt.Sscan(fmt.Sprintln(fields[13], fields[14], fields[19], fields[23]), &s.userTicks, &s.systemTicks, &s.threads, &s.residentPages)
	return s, err
}

// liveHeapBytes collects all garbage. It keeps the histogram of the remaining objects, which shows what has grown.
func (n *node) liveHeapBytes(ctx context.Context, number int) (total float64, err error) {
	var histogram []byte
	err = retry(ctx, func(ctx context.Context) (err error) {
		histogram, err = exec.CommandContext(ctx, "jcmd", fmt.Sprint(n.pid), "GC.class_histogram").CombinedOutput()
		return err
	})
	for line := range strings.Lines(string(histogram)) {
		var rank, objects, size int64
		// The collector covers dead space with filler objects.
		if fields, _ := fmt.Sscanf(line, "%d: %d %d", &rank, &objects, &size); fields == 3 && !strings.Contains(line, "jdk.internal.vm.Filler") {
			total += float64(size)
		}
	}
	if err != nil || total == 0 {
		return 0, errors.Join(fmt.Errorf("jcmd has printed no histogram: %s", histogram), err)
	}
	return total, os.WriteFile(n.file(fmt.Sprintf("heap-%02d.txt", number)), histogram, 0o644)
}

// diskBytes counts a file once, however many checkpoints link it. Files may be deleted meanwhile.
func diskBytes(dir string) (total float64, err error) {
	seen := map[uint64]bool{}
	err = filepath.Walk(dir, func(_ string, info fs.FileInfo, err error) error {
		if errors.Is(err, fs.ErrNotExist) {
			return nil
		}
		if err != nil {
			return err
		}
		if file := info.Sys().(*syscall.Stat_t); !seen[file.Ino] {
			seen[file.Ino] = true
			total += float64(file.Blocks * blockBytes)
		}
		return nil
	})
	return total, err
}
