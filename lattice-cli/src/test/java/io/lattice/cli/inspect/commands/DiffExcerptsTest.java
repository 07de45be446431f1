package io.lattice.cli.inspect.commands;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

final class DiffExcerptsTest {
    @Test
    void aDifferenceBeyondTheEdgeOfTheTerminalIsMovedIntoSight() {
        String same = "x".repeat(500);

        assertThat(DiffExcerpts.of(List.of("-a", "-" + same + "1", "+b", "+" + same + "2"), 20))
                .containsExactly("-a", "-…xxxxx1", "+b", "+…xxxxx2");
    }
}
