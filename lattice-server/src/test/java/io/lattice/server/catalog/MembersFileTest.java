package io.lattice.server.catalog;

import static org.assertj.core.api.Assertions.assertThat;

import io.lattice.raft.EveryBit;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class MembersFileTest {
    @TempDir Path directory;

    @Test
    void theFileGainsAChecksumAndKeepsIt() throws Exception {
        Path path = Files.writeString(directory.resolve("MEMBERS"), "n1=voter h1:2380\n");
        MembersFile file = new MembersFile(directory);
        MembersFile.Known known = file.read().orElseThrow();

        file.addChecksum();
        EveryBit.assertEachIsRefused(path, file::read);
        file.write(known);
        EveryBit.assertEachIsRefused(path, file::read);

        assertThat(file.read()).contains(known);
    }
}
