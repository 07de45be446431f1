package main

import (
	"io"
	"testing"
)

func TestOnlyLastingGrowthFailsTheVerdict(t *testing.T) {
	for name, c := range map[string]struct {
		values []float64
		level  bool
	}{
		"warm-up":   {[]float64{10, 20, 30, 40, 40, 40, 40, 40, 40}, true},
		"sawtooth":  {[]float64{20, 30, 40, 20, 30, 40, 20, 30, 40}, true},
		"one spike": {[]float64{40, 40, 40, 40, 40, 40, 40, 40, 90}, true},
		"leak":      {[]float64{10, 20, 30, 40, 50, 60, 70, 80, 90}, false},
		"late leak": {[]float64{40, 40, 40, 40, 40, 40, 50, 60, 70}, false},
	} {
		for curve := range curves {
			var samples []sample
			for _, value := range c.values {
				s := sample{1, 1, 1, 1, 1, 1, 1}
				s[curve] = value
				samples = append(samples, s)
			}

			if level := judge(io.Discard, samples); level != c.level {
				t.Errorf("%s of %s: the verdict is %v, expected %v", name, curves[curve].name, level, c.level)
			}
		}
	}
}
