package io.lattice.raft.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class LogWatchTest {
    private record Member(boolean isSoleVoter, List<String> steps) implements LogWatch.Member {
        @Override
        public long firstNeeded() {
            return 1;
        }

        @Override
        public void rescueState(Throwable cause) {
            steps.add("rescue");
        }

        @Override
        public void fail(String what, Throwable cause) {
            steps.add("fail");
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aMemberSavesItsStateAlsoIfTheWholeFolderIsGone(boolean alone, @TempDir Path root) {
        Member member = new Member(alone, new CopyOnWriteArrayList<>());
        AtomicLong nanos = new AtomicLong(System.nanoTime());

        try (LogWatch watch = new LogWatch(root.resolve("gone"))) {
            await().until(() -> {
                watch.tick(nanos.addAndGet(TimeUnit.MINUTES.toNanos(1)), 5, member);
                return member.steps().contains("fail");
            });
        }

        assertThat(member.steps()).containsExactly("rescue", "fail");
    }
}
