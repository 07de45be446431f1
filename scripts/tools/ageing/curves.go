package main

import (
	"fmt"
	"io"
	"slices"
	"strings"
	"time"
)

const (
	heap = iota
	resident
	threads
	openFiles
	disk
	restartTime
	restartCPU
	curveCount
)

// sample has one point of each curve.
type sample [curveCount]float64

var curves = [curveCount]struct {
	name     string
	decimals int
	// risePercentMax allows for the curve's noise.
	risePercentMax float64
}{
	heap:        {"Heap after collection (MiB)", 1, 3},
	resident:    {"Resident memory (MiB)", 0, 5},
	threads:     {"Threads", 0, 5},
	openFiles:   {"Open files", 0, 10},
	disk:        {"Disk (MiB)", 0, 10},
	restartTime: {"Restart (s)", 1, 30},
	restartCPU:  {"Restart (CPU s)", 1, 15},
}

func printHeading(out io.Writer) {
	fmt.Fprint(out, "| Minute |")
	for _, curve := range curves {
		fmt.Fprintf(out, " %s |", curve.name)
	}
	fmt.Fprintf(out, "\n|%s\n", strings.Repeat("--:|", 1+curveCount))
}

func printSample(out io.Writer, age time.Duration, s sample) {
	fmt.Fprintf(out, "| %6.1f |", age.Minutes())
	for i, curve := range curves {
		fmt.Fprintf(out, " %*.*f |", len(curve.name), curve.decimals, s[i])
	}
	fmt.Fprintln(out)
}

// judge prints a verdict for each curve, and reports whether all level off.
// It compares the medians of the middle and the last third. In the first third, caches fill and code is compiled.
func judge(out io.Writer, samples []sample) bool {
	fmt.Fprint(out, "\n| Curve | Middle third | Last third | Rise | Allowed | Verdict |\n|---|--:|--:|--:|--:|---|\n")
	third, level := len(samples)/3, true
	judged := samples[len(samples)-2*third:]
	for i, curve := range curves {
		middle, last := median(judged[:third], i), median(judged[third:], i)
		rise, verdict := 100*(last/middle-1), "levels off"
		if rise > curve.risePercentMax {
			level, verdict = false, "GROWS"
		}
		fmt.Fprintf(out, "| %s | %.1f | %.1f | %+.1f %% | %.0f %% | %s |\n", curve.name, middle, last, rise, curve.risePercentMax, verdict)
	}
	return level
}

func median(samples []sample, curve int) float64 {
	var values []float64
	for _, s := range samples {
		values = append(values, s[curve])
	}
	slices.Sort(values)
	return (values[(len(values)-1)/2] + values[len(values)/2]) / 2
}
