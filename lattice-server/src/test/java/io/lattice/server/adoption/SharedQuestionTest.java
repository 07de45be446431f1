package io.lattice.server.adoption;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import java.util.concurrent.Future;
import java.util.concurrent.Semaphore;
import java.util.concurrent.SynchronousQueue;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class SharedQuestionTest {
    @Test
    void callersShareTheNextRoundAndNeverGetOneThatHasBegun() throws Exception {
        Semaphore begun = new Semaphore(0);
        SynchronousQueue<String> answers = new SynchronousQueue<>();
        SharedQuestion<Integer> question =
                new SharedQuestion<>(() -> {
                    begun.release();
                    return Integer.valueOf(answers.take());
                });
        Future<Integer> first = question.ask();
        begun.acquire();

        Future<Integer> second = question.ask();
        Future<Integer> third = question.ask();
        answers.put("no number");
        answers.put("2");

        assertThatThrownBy(first::get).hasCauseInstanceOf(NumberFormatException.class);
        assertThat(List.of(second.get(), third.get())).containsExactly(2, 2);
    }
}
