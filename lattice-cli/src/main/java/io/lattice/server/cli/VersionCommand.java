package io.lattice.server.cli;

import java.io.IOException;
import java.io.InputStream;
import java.io.PrintWriter;
import java.util.Properties;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.IVersionProvider;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

/// Implements `lattice version`, which prints Lattice's version and commit, the etcd API version,
/// and the Java version.
@Command(
        name = "version",
        description = "Print the versions of Lattice, of the etcd API it serves, and of Java.")
final class VersionCommand implements Callable<Integer>, IVersionProvider {
    /// The resource that the build generates.
    private static final String BUILD_PROPERTIES = "build.properties";

    /// The etcd release whose behaviour Lattice implements.
    static final String ETCD_API = "3.7.3";

    @Spec private CommandSpec spec = CommandSpec.create();

    @Override
    public Integer call() throws IOException {
        PrintWriter out = spec.commandLine().getOut();
        for (String line : getVersion()) {
            out.println(line);
        }
        return Main.DONE;
    }

    /// Returns the lines that this command and the option `--version` print.
    @Override
    public String[] getVersion() throws IOException {
        Build build = build();
        return new String[] {
            "lattice " + build.version(),
            "commit " + build.commit(),
            "etcd API " + ETCD_API,
            "java " + Runtime.version()
        };
    }

    /// The version and Git commit from which the program was built.
    record Build(String version, String commit) {}

    /// Reads the version and commit that the build recorded.
    static Build build() throws IOException {
        Properties build = new Properties();
        try (InputStream in = VersionCommand.class.getResourceAsStream(BUILD_PROPERTIES)) {
            if (in == null) {
                throw new IOException("the build left out " + BUILD_PROPERTIES);
            }
            build.load(in);
        }
        return new Build(
                build.getProperty("version", "unknown"), build.getProperty("commit", "unknown"));
    }
}
