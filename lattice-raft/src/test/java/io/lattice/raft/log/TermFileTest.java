package io.lattice.raft.log;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class TermFileTest {
    @TempDir Path folder;

    private TermFile file() {
        return new TermFile(folder);
    }

    private void store(long term) throws IOException {
        Files.writeString(
                folder.resolve("raft-meta"), "#a comment\nterm=" + term + "\nvotedFor=n2\n");
    }

    @Test
    void withoutAFileTheTermIsZero() throws IOException {
        assertThat(file().isStored(0)).isTrue();
        assertThat(file().isStored(1)).isFalse();
    }

    @Test
    void aTermIsStoredOnceTheFileHasItOrALaterOne() throws IOException {
        TermFile file = file();
        store(3);
        assertThat(file.isStored(3)).isTrue();
        assertThat(file.isStored(4)).isFalse();

        store(5);

        assertThat(file.isStored(4)).isTrue();
        assertThat(file.isStored(5)).isTrue();
    }
}
