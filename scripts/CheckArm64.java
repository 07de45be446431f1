import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HexFormat;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;

/// Fails if a folder or its jars hold a program or library that is not for Linux on ARM64. It
/// recognizes them by their headers, whatever their names are.
///
///     java scripts/CheckArm64.java FOLDER
final class CheckArm64 {
    private static final int HEADER_BYTES = 20;

    /// The magic numbers of ELF, Windows' PE and Mach-O, in hexadecimal.
    private static final Pattern MACHINE_CODE = Pattern.compile("(7f454c46|4d5a|c[ef]faedfe).*");

    /// A 64-bit, little-endian ELF header whose machine is `EM_AARCH64`.
    private static final Pattern ARM64 = Pattern.compile("7f454c460201.{24}b700");

    private final List<String> foreign = new ArrayList<>();

    void main(String[] arguments) throws IOException {
        if (arguments.length != 1 || !Files.isDirectory(Path.of(arguments[0]))) {
            System.err.println(
                    "CheckArm64: invalid arguments "
                            + List.of(arguments)
                            + ": expected one existing directory");
            System.exit(2);
        }
        try (Stream<Path> paths = Files.walk(Path.of(arguments[0]).toRealPath())) {
            for (Path file : paths.filter(Files::isRegularFile).sorted().toList()) {
                check(file.toString(), Files.newInputStream(file));
                if (file.toString().endsWith(".jar")) {
                    checkEntries(file);
                }
            }
        }
        if (!foreign.isEmpty()) {
            System.err.println("CheckArm64: these files are not built for Linux on ARM64:");
            foreign.forEach(name -> System.err.println("  " + name));
            System.exit(1);
        }
    }

    private void checkEntries(Path file) throws IOException {
        try (ZipFile jar = new ZipFile(file.toFile())) {
            for (ZipEntry entry : Collections.list(jar.entries())) {
                check(file + "!/" + entry.getName(), jar.getInputStream(entry));
            }
        }
    }

    private void check(String name, InputStream content) throws IOException {
        try (content) {
            String header = HexFormat.of().formatHex(content.readNBytes(HEADER_BYTES));
            if (MACHINE_CODE.matcher(header).matches() && !ARM64.matcher(header).matches()) {
                foreign.add(name);
            }
        }
    }
}
