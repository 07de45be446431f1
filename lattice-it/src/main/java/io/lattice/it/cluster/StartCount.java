package io.lattice.it.cluster;

import io.lattice.server.cli.Main;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;

/// Notes each start of Lattice for the summary of `scripts/test`. The programs that a script starts
/// are not counted. Any thread and any process may add a line.
final class StartCount {
    private StartCount() {}

    /// Notes a process, if it runs Lattice from the class path.
    static void noteProcess(List<String> command) throws IOException {
        int program = command.indexOf(Main.class.getName());
        if (program >= 0) {
            note(command.subList(program + 1, command.size()), "as processes");
        }
    }

    static void noteEmbedded(List<String> arguments) throws IOException {
        note(arguments, "in a test's JVM");
    }

    private static void note(List<String> arguments, String where) throws IOException {
        String folder = System.getProperty("lattice.notes");
        if (folder != null) {
            String line =
                    (Invocation.startsNode(arguments) ? "nodes " : "commands ") + where + "\n";
            Path file = Files.createDirectories(Path.of(folder)).resolve("starts");
            Files.writeString(file, line, StandardOpenOption.CREATE, StandardOpenOption.APPEND);
        }
    }
}
