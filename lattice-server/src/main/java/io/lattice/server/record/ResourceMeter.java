package io.lattice.server.record;

import com.sun.management.OperatingSystemMXBean;
import io.lattice.proto.inspect.ResourceUse;
import java.lang.management.GarbageCollectorMXBean;
import java.lang.management.ManagementFactory;
import java.util.List;
import java.util.concurrent.TimeUnit;

/// Measures the CPU time of the process and of its machine. Not thread-safe.
final class ResourceMeter {
    private final OperatingSystemMXBean system =
            (OperatingSystemMXBean) ManagementFactory.getOperatingSystemMXBean();
    private final List<GarbageCollectorMXBean> collectors =
            ManagementFactory.getGarbageCollectorMXBeans();
    private long cpuNanos = system.getProcessCpuTime();
    private long gcMillis = gcMillis();

    private long gcMillis() {
        return collectors.stream().mapToLong(GarbageCollectorMXBean::getCollectionTime).sum();
    }

    /// Returns the use since the previous call.
    ///
    /// @param millis the time since that call
    /// @param idle whether to leave out the machine, which takes several files to measure
    ResourceUse.Builder take(long millis, boolean idle) {
        long cpuBefore = cpuNanos;
        long gcBefore = gcMillis;
        cpuNanos = system.getProcessCpuTime();
        gcMillis = gcMillis();
        return ResourceUse.newBuilder()
                .setCpuMillis(TimeUnit.NANOSECONDS.toMillis(cpuNanos - cpuBefore))
                .setGcMillis(gcMillis - gcBefore)
                .setMachineBusyMillis(
                        idle ? 0 : Math.round(Math.max(0, system.getCpuLoad()) * (double) millis));
    }
}
