// The Markdown table of a comparison.

package main

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"time"
)

// sample has the calls of one row in one turn.
type sample struct {
	ms     []float64
	failed int
}

func (s sample) with(took time.Duration, err error) sample {
	if err != nil {
		return sample{s.ms, s.failed + 1}
	}
	return sample{append(s.ms, took.Seconds()*1000), s.failed}
}

func quantile(values []float64, q float64) float64 {
	if len(values) == 0 {
		return math.NaN()
	}
	return slices.Sorted(slices.Values(values))[int(q*float64(len(values)-1))]
}

// summary has the quantiles of all turns together, and half the range of the turns' medians as a share of the median.
type summary struct {
	median, p99, spread float64
	failed              int
}

func summarize(turns []sample) summary {
	var all, medians []float64
	failed := 0
	for _, s := range turns {
		all, medians, failed = append(all, s.ms...), append(medians, quantile(s.ms, 0.5)), failed+s.failed
	}
	median := quantile(all, 0.5)
	return summary{median, quantile(all, 0.99), (slices.Max(medians) - slices.Min(medians)) / 2 / median, failed}
}

func printHead(clusters []*cluster, subject string) {
	cells := []string{subject}
	for i, c := range clusters {
		cells = append(cells, c.name+": median, ms", "p99")
		if i > 0 {
			cells = append(cells, fmt.Sprintf("%s / %s: median", c.name, clusters[0].name), "p99")
		}
	}
	fmt.Printf("| %s |\n|---|%s\n", strings.Join(cells, " | "), strings.Repeat("--:|", len(cells)-1))
}

// formatRow takes the turns of each cluster, beginning with the baseline.
func formatRow(name string, turns [][]sample) string {
	cells, baseline := []string{name}, summarize(turns[0])
	for i := range turns {
		s := summarize(turns[i])
		median := fmt.Sprintf("%.1f ±%.0f %%", s.median, 100*s.spread)
		if s.failed > 0 {
			median += fmt.Sprintf(", %d failed", s.failed)
		}
		cells = append(cells, median, fmt.Sprintf("%.1f", s.p99))
		if i > 0 {
			cells = append(cells, fmt.Sprintf("%.2f", s.median/baseline.median), fmt.Sprintf("%.2f", s.p99/baseline.p99))
		}
	}
	return "| " + strings.Join(cells, " | ") + " |"
}
