package io.lattice.statemachine.raft;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class TermHistoryTest {
    @TempDir Path folder;

    /// Applies a log. Each entry is its term, followed by a letter if it is a proposal.
    private static TermHistory apply(TermHistory history, String log) {
        String[] entries = log.split(" ");
        for (int index = 0; index < entries.length; index++) {
            String data = entries[index].substring(1);
            history.applied(
                    entries[index].charAt(0) - '0',
                    index,
                    data.isEmpty() ? null : ByteString.copyFromUtf8(data));
        }
        return history;
    }

    private static InstallSnapshotRequestProto snapshotOf(TermHistory history) {
        return InstallSnapshotRequestProto.newBuilder().setUnknownFields(history.toField()).build();
    }

    private TermHistory open(long lastIndex) throws IOException {
        TermHistory history = new TermHistory();
        history.open(folder, lastIndex);
        return history;
    }

    @ParameterizedTest
    @CsvSource({
        "1 1a 1b,      1 1a 1b 1c 2 2d 3,  false",
        "1 1a 2 2b,    1 1a 2 2b 2c 4 4d,  false",
        "1 1a 2 2b 3,  1 1a 2,             false",
        "1 1a 1b,      1 1a 2 2c 2d 2e,    true",
        "1 1a 2 2b,    1 1a 2 2c 2d 2e,    true",
        "1 1a 3 3b,    1 1a 2 2c 3 3e,     true",
        "1 1a 2 2b,    1 1a 1c 1d 2 2e,    true",
        "1 1a 1b 2 2c, 1 1a 2 2d 2e 2f 2g, true"
    })
    void aSnapshotContradictsExactlyTheLogsThatItDoesNotShare(
            String own, String leaders, boolean contradicts) {
        var snapshot = snapshotOf(apply(new TermHistory(), leaders));

        String found = apply(new TermHistory(), own).contradiction(snapshot, 0, -1);

        assertThat(found != null).as(found).isEqualTo(contradicts);
    }

    @Test
    void aMemberThatGotASnapshotPassesItsHistoryOnAfterARestart() throws IOException {
        open(-1).adopt(snapshotOf(apply(new TermHistory(), "1 1a 2 2c 2d")), 4);

        var snapshot = snapshotOf(open(4));

        assertThat(apply(new TermHistory(), "1 1a 1b").contradiction(snapshot, 0, -1)).isNotNull();
    }

    @Test
    void entriesThatAPowerCutHasTakenFromTheLogAreForgottenForGood() throws IOException {
        apply(open(-1), "1 1a 2 2b");
        assertThat(open(3).contradiction(3, 2)).isNotNull();

        assertThat(open(1).contradiction(3, 2)).isNull();
        assertThat(open(3).contradiction(3, 2)).isNull();
    }

    @Test
    void aDamagedFileIsIgnored() throws IOException {
        apply(open(-1), "1 1a 2 2b");
        Path file = folder.resolve("term-history");
        byte[] content = Files.readAllBytes(file);
        content[15] ^= 4;
        Files.write(file, content);

        assertThat(open(3).contradiction(1, 1)).isNull();
    }
}
