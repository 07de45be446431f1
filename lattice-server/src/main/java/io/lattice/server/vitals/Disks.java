package io.lattice.server.vitals;

import io.lattice.proto.inspect.DiskReport;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/// Measures the file systems of a node's data and of its Raft logs. Thread-safe.
public final class Disks {
    private final List<Disk> disks;

    /// A directory, whose forecast is guarded by its own monitor.
    private record Disk(String key, File directory, FillForecast forecast) {}

    public Disks(Path dataDir, Path walDir) {
        Disk data = new Disk("data_dir", dataDir.toFile(), new FillForecast());
        this.disks =
                shareDevice(dataDir, walDir)
                        ? List.of(data)
                        : List.of(data, new Disk("wal_dir", walDir.toFile(), new FillForecast()));
    }

    private static boolean shareDevice(Path one, Path other) {
        try {
            return Files.getAttribute(one, "unix:dev")
                    .equals(Files.getAttribute(other, "unix:dev"));
        } catch (IOException unknown) {
            // Measuring a file system twice does no harm.
            return false;
        }
    }

    /// Takes a sample for the forecasts.
    public void observe(long second) {
        for (Disk disk : disks) {
            DiskReport now = report(disk);
            synchronized (disk.forecast()) {
                disk.forecast()
                        .observe(second, now.getBytes() - now.getFreeBytes(), now.getBytes());
            }
        }
    }

    public List<DiskReport> reports() {
        return disks.stream().map(Disks::report).toList();
    }

    private static DiskReport report(Disk disk) {
        DiskReport.Builder report =
                DiskReport.newBuilder()
                        .setDirectory(disk.key())
                        .setBytes(disk.directory().getTotalSpace())
                        .setFreeBytes(disk.directory().getUsableSpace());
        synchronized (disk.forecast()) {
            disk.forecast().secondsLeft().ifPresent(report::setFullSeconds);
        }
        return report.build();
    }
}
