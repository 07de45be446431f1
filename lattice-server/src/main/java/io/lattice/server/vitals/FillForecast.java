package io.lattice.server.vitals;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;

/// Predicts when a disk or a quota will be full. Usage rises and falls with compactions, so it
/// compares the lowest usage in each third of a period, and takes the smaller of the two rises. A
/// single large write is therefore no trend. It keeps about 130 samples. Not thread-safe.
final class FillForecast {
    private static final long SAMPLES_PER_PERIOD = 60;

    /// The periods that are examined. The first finds a runaway writer. A third of the second spans
    /// the five minutes between two compactions of Kubernetes.
    private final List<Period> periods =
            List.of(
                    new Period(45, Duration.ofMinutes(10)),
                    new Period(1_200, Duration.ofHours(8)),
                    new Period(3_600, Duration.ofDays(1)));

    private long freeBytes;

    private record Sample(long second, long usedBytes) {}

    /// The samples of the last `seconds`, which predict up to a horizon.
    private record Period(long seconds, Duration horizon, List<Sample> samples) {
        Period(long seconds, Duration horizon) {
            this(seconds, horizon, new ArrayList<>());
        }

        void add(Sample sample) {
            if (samples.isEmpty()
                    || sample.second() - samples.getLast().second()
                            >= seconds / SAMPLES_PER_PERIOD) {
                samples.add(sample);
            }
            while (samples.size() > 1 && sample.second() - samples.get(1).second() >= seconds) {
                samples.removeFirst();
            }
        }

        /// Returns the growth in bytes per second, or 0 until the samples cover most of the period.
        double growth() {
            int third = samples.size() / 3;
            if (third == 0
                    || 4 * (samples.getLast().second() - samples.getFirst().second())
                            < 3 * seconds) {
                return 0;
            }
            long middle = lowest(third, 2 * third);
            long rise =
                    Math.min(middle - lowest(0, third), lowest(2 * third, samples.size()) - middle);
            return (double) rise
                    / (double)
                            Math.max(1, samples.get(third).second() - samples.getFirst().second());
        }

        private long lowest(int from, int to) {
            return samples.subList(from, to).stream()
                    .mapToLong(Sample::usedBytes)
                    .min()
                    .orElseThrow();
        }
    }

    void observe(long second, long usedBytes, long capacityBytes) {
        freeBytes = Math.max(0, capacityBytes - usedBytes);
        Sample sample = new Sample(second, usedBytes);
        periods.forEach(period -> period.add(sample));
    }

    /// Returns the seconds until nothing is free, if that is near.
    OptionalLong secondsLeft() {
        for (Period period : periods) {
            double growth = period.growth();
            if (growth * (double) period.horizon().toSeconds() > (double) freeBytes) {
                return OptionalLong.of(Math.round((double) freeBytes / growth));
            }
        }
        return OptionalLong.empty();
    }
}
