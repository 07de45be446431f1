package main

import (
	"slices"
	"strings"
	"testing"
	"time"
)

func TestACaseJoinsFloodsWithTheirFactorsDeadlinesAndClients(t *testing.T) {
	parts, err := parseCase("puts:10+lists@50+equal-200:6@7")

	want := []flood{
		{name: "puts", factor: 10, clients: 1},
		{name: "lists", factor: 1, clients: 1, deadline: 50 * time.Millisecond},
		{name: "equal", factor: 6, clients: 200, deadline: 7 * time.Millisecond},
	}
	same := func(a, b flood) bool {
		return a.name == b.name && a.factor == b.factor && a.clients == b.clients && a.deadline == b.deadline
	}
	if err != nil || !slices.EqualFunc(parts, want, same) {
		t.Errorf("got %+v and %v", parts, err)
	}
}

func TestInvalidCasesAreRefused(t *testing.T) {
	for _, name := range []string{"", "fog", "puts+", "puts:0", "puts:101", "puts-2", "equal", "equal-0", "equal-251"} {
		if _, err := parseCase(name); err == nil {
			t.Errorf("%q is accepted", name)
		}
	}
}

func TestOnlyEqualClientsAloneHaveNoPoliteClient(t *testing.T) {
	for name, want := range map[string]bool{"none": true, "puts": true, "equal-10:6": false, "equal-10+lists": true} {
		if hasPolite(name) != want {
			t.Errorf("%s should have a polite client: %v", name, want)
		}
	}
}

func TestLateAndFailedRequestsAreBadAndPagesDoNotCount(t *testing.T) {
	seen := experience{
		ms:     map[string][]float64{"put": {1, 5000}, "txn": {2, 101}, "get": {3}, "page": {900}},
		failed: map[string]int{"put": 1},
	}

	f := seen.figures()

	if f.P50 != 3 || f.Bad != 40 || f.Failed != 20 || f.Page99 != 900 {
		t.Errorf("got %+v", f)
	}
}

func TestTheLineOfEqualClientsHasTheirThroughputAndAnyExit(t *testing.T) {
	line := result{name: "equal-10", runaway: tally{OK: 300, Seconds: 2}, exits: " n1(exit status 3)"}.figures().String()

	if !strings.Contains(line, "ok=150/s") || !strings.HasSuffix(line, "EXITED n1(exit status 3)") || strings.Contains(line, "p50") {
		t.Errorf("got %q", line)
	}
}

func TestTheMemoryCgroupIsFoundInBothVersions(t *testing.T) {
	if folder, unified := memoryCgroup("0::/\n4:memory:/jobs/7\n1:cpu:/\n"); folder != "/sys/fs/cgroup/memory/jobs/7" || unified {
		t.Errorf("version 1 gives %s", folder)
	}
	if folder, unified := memoryCgroup("0::/jobs/7\n"); folder != "/sys/fs/cgroup/jobs/7" || !unified {
		t.Errorf("version 2 gives %s", folder)
	}
}
