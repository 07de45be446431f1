package io.lattice.cli.console;

import com.google.protobuf.Message;
import io.lattice.cli.terminal.Progress;
import io.lattice.proto.console.SpaceProgress;
import java.util.function.Consumer;

/// Sends the progress of a scan to the page. Sending fails once the page has gone, which ends the scan.
final class PageProgress implements Progress {
    private final Consumer<Message> page;
    private String step = "";
    private long total;
    private long done;

    PageProgress(Consumer<Message> page) {
        this.page = page;
    }

    @Override
    public void begin(String next, long nextTotal) {
        step = next;
        total = nextTotal;
        done = 0;
    }

    @Override
    public void advance(long amount) {
        done += amount;
        page.accept(
                SpaceProgress.newBuilder()
                        .setStep(step)
                        .setPercent(Math.clamp(100 * done / Math.max(1, total), 0, 100))
                        .build());
    }

    @Override
    public void warn(String text) {
        page.accept(SpaceProgress.newBuilder().setStep(text).build());
    }
}
