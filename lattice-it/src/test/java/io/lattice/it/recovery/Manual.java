package io.lattice.it.recovery;

import static org.assertj.core.api.Assertions.assertThat;

import io.lattice.it.cluster.Tools;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/// Hands out the command blocks of the manual's pages, and remembers which ones it has handed out.
public final class Manual {

    private final Set<Block> used = new HashSet<>();

    /// A block of commands or settings.
    ///
    /// @param section the page and the heading, as in [Follows]
    public record Block(String section, int line, String text) {}

    /// The blocks below one heading, which must be taken in their order.
    final class Section {
        private final List<Block> left;

        private Section(String name) {
            left = new ArrayList<>(blocksOf(name));
        }

        /// Returns the next block.
        ///
        /// @param words a part of the block, which tells the test's reader what it does
        String next(String words) {
            assertThat(left).as("the block with '%s'", words).isNotEmpty();
            Block block = left.removeFirst();
            assertThat(block.text())
                    .as("%s, line %d", block.section(), block.line())
                    .contains(words);
            used.add(block);
            return block.text();
        }
    }

    Section open(String name) {
        return new Section(name);
    }

    List<Block> unused(String section) {
        return blocksOf(section).stream().filter(block -> !used.contains(block)).toList();
    }

    /// Returns the blocks of a page, or of one of its sections.
    public static List<Block> blocksOf(String name) {
        String page = name.replaceFirst("#.*", "");
        try {
            return parse(page, Files.readAllLines(Tools.root().resolve("docs").resolve(page)))
                    .stream()
                    .filter(block -> name.equals(page) || block.section().equals(name))
                    .toList();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /// Finds the indented and the fenced blocks, except those that show Lattice's output.
    static List<Block> parse(String page, List<String> lines) {
        List<Block> blocks = new ArrayList<>();
        String section = page;
        for (int i = 0; i < lines.size(); i++) {
            String line = lines.get(i);
            boolean fenced = isFence(line);
            if (line.startsWith("#")) {
                section = page + line.replaceFirst("#+ ", "#");
            } else if (fenced || isIndented(line)) {
                List<String> body =
                        lines.stream()
                                .skip(fenced ? i + 1 : i)
                                .takeWhile(next ->
                                        fenced
                                                ? !isFence(next)
                                                : next.isEmpty() || isIndented(next))
                                .toList();
                String text = String.join("\n", body).stripTrailing().stripIndent();
                if (!text.startsWith("lattice: ")) {
                    blocks.add(new Block(section, i + 1, text));
                }
                i += fenced ? body.size() + 1 : body.size() - 1;
            }
        }
        return blocks;
    }

    private static boolean isFence(String line) {
        return line.strip().startsWith("```");
    }

    private static boolean isIndented(String line) {
        return line.startsWith("    ");
    }
}
