package io.lattice.server.catalog;

import static org.assertj.core.api.Assertions.assertThat;

import com.code_intelligence.jazzer.junit.FuzzTest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import org.junit.jupiter.api.io.TempDir;

/// Any content of the file `MEMBERS` is read, or refused with its name.
class MembersFileFuzzTest {
    @TempDir static Path directory;

    @FuzzTest
    void anyContent(byte[] data) throws IOException {
        Path path = Files.write(directory.resolve("MEMBERS"), data);
        MembersFile file = new MembersFile(directory);
        Optional<MembersFile.Known> known;
        try {
            known = file.read();
        } catch (IOException refused) {
            assertThat(refused).hasMessageStartingWith(path.toString());
            return;
        }
        if (known.isPresent()) {
            file.write(known.get());
            assertThat(file.read()).isEqualTo(known);
        }
    }
}
