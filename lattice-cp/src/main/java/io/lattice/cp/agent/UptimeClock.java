package io.lattice.cp.agent;

import java.io.IOException;
import java.math.BigDecimal;
import java.nio.file.Files;
import java.nio.file.Path;

/// A clock that measures the machine's uptime, so that its readings remain comparable across
/// process restarts within one boot. It keeps running while the machine is suspended and cannot be
/// set. [ManifestCopyFile] uses it to determine the age of the stored manifest after a restart.
interface UptimeClock {
    /// One reading of the clock.
    ///
    /// @param bootId differs from boot to boot and machine to machine
    /// @param uptimeMs the time since boot
    /// @param wallMs the wall-clock time since 1970
    record Instant(String bootId, long uptimeMs, long wallMs) {}

    /// Returns the current reading.
    ///
    /// @throws IOException if the uptime or boot ID cannot be read
    Instant now() throws IOException;

    /// Returns a clock that reads the kernel's boot ID and uptime from `/proc`.
    static UptimeClock ofKernel() {
        return () -> {
            String bootId = Files.readString(Path.of("/proc/sys/kernel/random/boot_id")).strip();
            String uptime = Files.readString(Path.of("/proc/uptime"));
            try {
                return new Instant(
                        bootId,
                        new BigDecimal(uptime.substring(0, uptime.indexOf(' ')))
                                .movePointRight(3)
                                .longValue(),
                        System.currentTimeMillis());
            } catch (NumberFormatException | IndexOutOfBoundsException e) {
                throw new IOException("cannot parse /proc/uptime: " + uptime, e);
            }
        };
    }
}
