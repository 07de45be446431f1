package io.lattice.cli.terminal;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

final class TableTest {
    private final Table table = new Table("N", "NAME", "NOTE").numbers(0, 0);

    @Test
    void numbersAreAlignedToTheRightAndACellStaysOnItsLine() {
        table.add(1, "漢字", "a\nb");
        table.add(100, "x", "");

        assertThat(table.lines(80)).containsExactly("  N  NAME  NOTE", "  1  漢字  a\\nb", "100  x");
    }

    @Test
    void noLineIsWiderThanTheTerminal() {
        table.add(1, "漢".repeat(100), "y".repeat(50));

        for (int columns = 20; columns < 270; columns++) {
            int width = columns;
            assertThat(table.lines(width)).allMatch(line -> TextWidth.of(line) <= width);
        }
        assertThat(table.lines(30)).containsExactly("N  NAME", "1  " + "漢".repeat(13) + "…");
    }
}
