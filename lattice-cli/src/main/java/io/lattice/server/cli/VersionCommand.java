package io.lattice.server.cli;

import io.lattice.cli.terminal.OutputFormat;
import io.lattice.proto.console.VersionResult;
import io.lattice.server.observability.BuildVersion;
import java.util.List;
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
    /// The etcd release whose behaviour Lattice implements.
    static final String ETCD_API = "3.7.3";

    @Spec private CommandSpec spec = CommandSpec.create();

    @Override
    public Integer call() {
        OutputFormat.of(spec)
                .print(
                        VersionResult.newBuilder()
                                .setVersion(BuildVersion.lattice())
                                .setCommit(BuildVersion.commit())
                                .setEtcdApi(ETCD_API)
                                .setJava(Runtime.version().toString()),
                        () -> List.of(getVersion()).forEach(spec.commandLine().getOut()::println));
        return Main.DONE;
    }

    /// Returns the lines that this command and the option `--version` print.
    @Override
    public String[] getVersion() {

        return new String[] {
            "lattice " + BuildVersion.lattice(),
            "commit " + BuildVersion.commit(),
            "etcd API " + ETCD_API,
            "java " + Runtime.version()
        };
    }
}
