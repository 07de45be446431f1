package main

import (
	"errors"
	"testing"
	"time"
)

func TestTheLastRoundTripStandsForFurtherMembers(t *testing.T) {
	s, err := parseSetting("far:0.5/30:4:200")

	if err != nil || s.roundTrip(0) != 500*time.Microsecond || s.roundTrip(4) != 30*time.Millisecond || s.fsyncMs != 4 || s.rate != 200 {
		t.Errorf("got %+v and %v", s, err)
	}
}

func TestInvalidSettingsAndOperationsAreRefused(t *testing.T) {
	for _, text := range []string{"", "zones", "zones:2:1", "zones:2:1:0", "zones:-2:1:200", "zones:2/:1:200"} {
		if _, err := parseSetting(text); err == nil {
			t.Errorf("the setting %q was accepted", text)
		}
	}
	for _, pattern := range []string{"(", "no such operation"} {
		if _, err := chooseOperations(pattern); err == nil {
			t.Errorf("the pattern %q was accepted", pattern)
		}
	}
}

func TestARowHasRatiosSpreadsAndFailures(t *testing.T) {
	baseline := []sample{{ms: []float64{9, 9}}, {ms: []float64{10, 11, 11, 20}}}
	other := []sample{sample{ms: []float64{5}}.with(time.Hour, errors.New("refused"))}

	got := formatRow("put", [][]sample{baseline, other})

	if want := "| put | 10.0 ±10 % | 11.0 | 5.0 ±0 %, 1 failed | 5.0 | 0.50 | 0.45 |"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}
