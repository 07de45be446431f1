package io.lattice.raft;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lattice.statemachine.storage.DamagedFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;

/// Flips each bit of a small file in turn.
public final class EveryBit {
    private EveryBit() {}

    /// What must hold while a bit is flipped.
    @FunctionalInterface
    public interface Check {
        void run(int bit) throws Exception;
    }

    /// Runs the check once for each bit, and leaves the file as it was.
    public static void forEach(Path file, Check check) throws Exception {
        byte[] whole = Files.readAllBytes(file);
        if (whole.length == 0) {
            throw new IOException(file + " has no bits");
        }
        for (int bit = 0; bit < whole.length * Byte.SIZE; bit++) {
            byte[] flipped = whole.clone();
            flipped[bit / Byte.SIZE] ^= (byte) (1 << bit % Byte.SIZE);
            Files.write(file, flipped);
            check.run(bit);
        }
        Files.write(file, whole);
    }

    /// Asserts that the reader refuses every flip, and names the file and the procedure.
    public static void assertEachIsRefused(Path file, ThrowingCallable reader) throws Exception {
        forEach(
                file,
                bit ->
                        assertThatThrownBy(reader, "bit %d of %s", bit, file)
                                .hasMessageContainingAll(
                                        file + " is damaged", DamagedFile.PROCEDURE));
    }
}
