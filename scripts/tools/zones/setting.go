// The distances, the disks and the rate of one measurement.

package main

import (
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"time"
)

type setting struct {
	name string
	// roundTrips has the time of a call to each member's peer port. The last one also stands for all further members.
	roundTrips []time.Duration
	fsyncMs    int
	// rate is the number of puts a second, and also that of gets.
	rate float64
}

var settingSyntax = regexp.MustCompile(`^([\w-]+):(\d{1,3}(?:\.\d+)?(?:/\d{1,3}(?:\.\d+)?)*):(\d{1,3}):([1-9]\d{0,4})$`)

// parseSetting reads a setting such as "zones:2:1:200". With "2/2/30" as the round trip, the third member is further away.
func parseSetting(text string) (setting, error) {
	match := settingSyntax.FindStringSubmatch(text)
	if match == nil {
		return setting{}, fmt.Errorf("invalid setting %q: expected NAME:ROUND_TRIP_MS:FSYNC_MS:RATE, such as zones:2:1:200", text)
	}
	s := setting{name: match[1]}
	for part := range strings.SplitSeq(match[2], "/") {
		ms, _ := strconv.ParseFloat(part, 64)
		s.roundTrips = append(s.roundTrips, time.Duration(ms*float64(time.Millisecond)))
	}
	s.fsyncMs, _ = strconv.Atoi(match[3])
	s.rate, _ = strconv.ParseFloat(match[4], 64)
	return s, nil
}

func (s setting) roundTrip(member int) time.Duration {
	return s.roundTrips[min(member, len(s.roundTrips)-1)]
}
