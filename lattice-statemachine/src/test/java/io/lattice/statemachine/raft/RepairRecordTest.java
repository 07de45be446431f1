package io.lattice.statemachine.raft;

import static org.assertj.core.api.Assertions.assertThat;

import io.lattice.statemachine.storage.DamagedFileException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class RepairRecordTest {
    @TempDir Path root;

    @Test
    void theSampleIsKeptIfTheFindingNamesALinkThatIsGone() throws IOException {
        Path database = Files.createDirectory(root.resolve("db"));
        Files.writeString(database.resolve("000007.sst"), "damaged");
        Path link = root.resolve("tmp/checkpoint/000007.sst");
        RepairRecord record = new RepairRecord(root);

        record.begin(new DamagedFileException(link, "bad checksum", null), database);
        record.complete();

        assertThat(record.folder().resolve("000007.sst")).hasContent("damaged");
        assertThat(record.folder().resolve("finding.txt")).hasContent(link + ": bad checksum");
    }
}
