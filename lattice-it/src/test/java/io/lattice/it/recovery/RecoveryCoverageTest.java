package io.lattice.it.recovery;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;

/// Every command block of a recovery page belongs to a procedure of [RecoveryPagesTest].
class RecoveryCoverageTest {

    private static final List<String> PAGES =
            List.of(
                    "drill.md",
                    "free-space.md",
                    "lost-majority.md",
                    "recover.md",
                    "replace-a-disk.md",
                    "restore.md",
                    "standby.md",
                    "undo.md",
                    "upgrade.md#Before you begin");

    @Test
    void everySectionWithCommandsIsFollowed() {
        List<String> followed =
                Arrays.stream(RecoveryPagesTest.class.getDeclaredMethods())
                        .filter(method -> method.isAnnotationPresent(Test.class))
                        .flatMap(method ->
                                Arrays.stream(method.getAnnotation(Follows.class).value()))
                        .toList();

        assertThat(PAGES)
                .flatMap(Manual::blocksOf)
                .map(Manual.Block::section)
                .hasSameElementsAs(followed);
    }

    @Test
    void blocksAreFoundInListsAndFencesButOutputIsNot() {
        String page =
                """
                # Title
                1. A step
                   with two lines:

                        one

                        two

                It prints:

                    lattice: done

                ## More
                ```sh
                # three
                ```
                """;

        assertThat(Manual.parse("p.md", page.lines().toList()))
                .containsExactly(
                        new Manual.Block("p.md#Title", 5, "one\n\ntwo"),
                        new Manual.Block("p.md#More", 14, "# three"));
    }
}
