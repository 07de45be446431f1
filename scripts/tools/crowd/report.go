// The line of a case. Times are in milliseconds, and a request that has failed counts as 5000.
//
//	p50, p99     of the polite client's puts, transactions and gets
//	bad          the share of those that failed or took over 100 ms; failed is a part of it
//	get99        p99 of the gets alone
//	page99       p99 of lists of 100 keys, which are not in the other figures
//	event99      p99 of the time from the start of a write to its event
//	leases       how many have survived; gap is the longest time between two renewals, normally about 2000
//	elections    by how much the term has risen
//	calm         how long after the flood all members were prompt again
//	peak         the most resident memory of one member, which includes what earlier cases have left
//	runaway      its successful calls, its other calls and what it has received, each second, and its share of one processor
//
// A case without a polite client lacks the figures up to gap.

package main

import (
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"regexp"
	"slices"
	"time"
)

type result struct {
	name      string
	budget    string
	polite    *experience // It is nil in a case without a polite client.
	runaway   tally
	elections uint64
	peakMB    int
	recovery  time.Duration
	recovered bool
	exits     string
}

var numbers = regexp.MustCompile(`\d{3,}`)

// brief makes errors of one kind equal.
func brief(text string) string { return numbers.ReplaceAllString(text[:min(len(text), 160)], "N") }

func quantile(samples []float64, q float64) float64 {
	if len(samples) == 0 {
		return 0
	}
	slices.Sort(samples)
	return samples[int(q*float64(len(samples)-1))]
}

// figures are the columns of a case, as the option -json prints them.
type figures struct {
	Case       string         `json:"case"`
	Budget     string         `json:"budget"`
	Polite     *politeFigures `json:"polite"`
	Elections  uint64         `json:"elections"`
	CalmMs     int64          `json:"calm_ms"`
	PeakMB     int            `json:"peak_mb"`
	OK         float64        `json:"ok_per_s"`
	Other      float64        `json:"other_per_s"`
	ReceivedMB float64        `json:"received_mb_per_s"`
	CPU        float64        `json:"cpu_percent"`
	Notes      []string       `json:"notes"`
}

type politeFigures struct {
	P50     float64 `json:"p50_ms"`
	P99     float64 `json:"p99_ms"`
	Bad     float64 `json:"bad_percent"`
	Failed  float64 `json:"failed_percent"`
	Get99   float64 `json:"get99_ms"`
	Page99  float64 `json:"page99_ms"`
	Event99 float64 `json:"event99_ms"`
	Leases  int     `json:"leases"`
	GapMs   int64   `json:"gap_ms"`
}

func (p experience) figures() *politeFigures {
	all := slices.Concat(p.ms["put"], p.ms["txn"], p.ms["get"])
	slices.Sort(all)
	prompt, _ := slices.BinarySearch(all, late.Seconds()*1000)
	percent := func(n int) float64 { return 100 * float64(n) / float64(max(1, len(all))) }
	return &politeFigures{
		P50: quantile(all, .5), P99: quantile(all, .99),
		Bad: percent(len(all) - prompt), Failed: percent(p.failed["put"] + p.failed["txn"] + p.failed["get"]),
		Get99: quantile(p.ms["get"], .99), Page99: quantile(p.ms["page"], .99), Event99: quantile(p.ms["event"], .99),
		Leases: p.leases, GapMs: p.renewalGap.Milliseconds(),
	}
}

func (r result) figures() figures {
	t := r.runaway
	f := figures{
		Case: r.name, Budget: r.budget, Elections: r.elections, CalmMs: r.recovery.Milliseconds(), PeakMB: r.peakMB,
		OK: float64(t.OK) / t.Seconds, Other: float64(t.Other) / t.Seconds,
		ReceivedMB: float64(t.Received) / 1e6 / t.Seconds, CPU: 100 * t.CPUSeconds / t.Seconds, Notes: []string{},
	}
	if r.polite != nil {
		f.Polite = r.polite.figures()
	}
	for _, note := range []struct {
		applies bool
		text    string
	}{{t.Spent, "STOPPED-AT-ITS-BOUND"}, {r.peakMB > *memory, "STOPPED-FOR-MEMORY"}, {!r.recovered, "NOT-RECOVERED"}, {r.exits != "", "EXITED" + r.exits}} {
		if note.applies {
			f.Notes = append(f.Notes, note.text)
		}
	}
	return f
}

func (f figures) String() string {
	line := fmt.Sprintf("%-8s", f.Case)
	if p := f.Polite; p != nil {
		line += fmt.Sprintf(" p50=%-6.1f p99=%-6.1f bad=%5.1f%% failed=%5.1f%% get99=%-4.0f page99=%-4.0f event99=%-4.0f leases=%d/%d gap=%-4d",
			p.P50, p.P99, p.Bad, p.Failed, p.Get99, p.Page99, p.Event99, p.Leases, members, p.GapMs)
	}
	line += fmt.Sprintf(" elections=%d calm=%-4d peak=%dMB | runaway ok=%.0f/s other=%.0f/s in=%.0fMB/s cpu=%.0f%%",
		f.Elections, f.CalmMs, f.PeakMB, f.OK, f.Other, f.ReceivedMB, f.CPU)
	for _, note := range f.Notes {
		line += " " + note
	}
	return line
}

func (r result) print() {
	if *asJSON {
		must(json.NewEncoder(os.Stdout).Encode(r.figures()))
		return
	}
	fmt.Println(r.figures())
	if !*verbose {
		return
	}
	if r.polite != nil {
		r.polite.printDetails()
	}
	for _, text := range slices.Sorted(maps.Keys(r.runaway.Errors)) {
		fmt.Printf("    runaway %7d %s\n", r.runaway.Errors[text], text)
	}
}

func (p experience) printDetails() {
	for _, kind := range slices.Sorted(maps.Keys(p.ms)) {
		fmt.Printf("    %-5s n=%d p50=%.1f p99=%.1f failed=%d\n", kind, len(p.ms[kind]), quantile(p.ms[kind], .5), quantile(p.ms[kind], .99), p.failed[kind])
	}
	for _, text := range slices.Sorted(maps.Keys(p.errors)) {
		fmt.Printf("    polite  %7d %s\n", p.errors[text], text)
	}
}
