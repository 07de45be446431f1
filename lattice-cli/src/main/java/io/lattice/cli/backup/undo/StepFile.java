package io.lattice.cli.backup.undo;

import static java.nio.file.StandardOpenOption.DELETE_ON_CLOSE;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import java.io.IOException;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.EnumMap;
import java.util.Map;
import java.util.function.Predicate;

/// Steps in a file, so that their number is not limited by memory. All steps are added before the
/// first is read.
///
/// The file holds users' values. Only its owner can open it, and it loses its name before anything is
/// written, so not even a killed process leaves it behind.
final class StepFile implements AutoCloseable {
    private static final int BUFFER_BYTES = 1 << 16;

    private final Path directory;
    private final FileChannel file;
    private final CodedOutputStream out;
    private final Map<Verdict, Long> counts = new EnumMap<>(Verdict.class);

    StepFile(Path directory) throws IOException {
        this.directory = directory;
        try {
            Path name = Files.createTempFile(directory, "lattice-undo-", "");
            this.file = FileChannel.open(name, READ, WRITE, DELETE_ON_CLOSE);
        } catch (IOException e) {
            throw unwritable(directory, e);
        }
        this.out = CodedOutputStream.newInstance(Channels.newOutputStream(file), BUFFER_BYTES);
    }

    void add(KeyStep step) throws IOException {
        try {
            out.writeStringNoTag(step.verdict().name());
            out.writeBytesNoTag(step.key());
            out.writeBytesNoTag(step.value());
            out.writeInt64NoTag(step.lease());
            out.writeInt64NoTag(step.guard());
        } catch (IOException e) {
            throw unwritable(directory, e);
        }
        counts.merge(step.verdict(), 1L, Long::sum);
    }

    /// Returns the number of steps with a matching verdict.
    long count(Predicate<Verdict> wanted) {
        return counts.entrySet().stream()
                .filter(count -> wanted.test(count.getKey()))
                .mapToLong(Map.Entry::getValue)
                .sum();
    }

    /// Returns the steps with a matching verdict, in order. This ends any earlier reading.
    Sequence<KeyStep> read(Predicate<Verdict> wanted) throws IOException {
        try {
            out.flush();
        } catch (IOException e) {
            throw unwritable(directory, e);
        }
        CodedInputStream in =
                CodedInputStream.newInstance(
                        Channels.newInputStream(file.position(0)), BUFFER_BYTES);
        return () -> {
            while (!in.isAtEnd()) {
                // Otherwise the stream would end after 2 GiB.
                in.resetSizeCounter();
                KeyStep step =
                        new KeyStep(
                                Verdict.valueOf(in.readString()),
                                in.readBytes(),
                                in.readBytes(),
                                in.readInt64(),
                                in.readInt64());
                if (wanted.test(step.verdict())) {
                    return step;
                }
            }
            return null;
        };
    }

    private static IOException unwritable(Path directory, IOException cause) {
        return new IOException(
                "cannot write the undo's temporary file in %s (%s). Pass another directory with --work-dir."
                        .formatted(directory, cause),
                cause);
    }

    @Override
    public void close() throws IOException {
        file.close();
    }
}
