package io.lattice.cli.terminal;

import com.google.protobuf.Message;
import io.lattice.cli.client.ClusterAddress;
import io.lattice.cli.client.EtcdException;
import java.io.IOException;
import java.io.PrintWriter;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/// A command that calls Lattice's own services, and prints the result as text or as JSON.
public abstract class ClusterCommand implements Callable<Integer> {
    private final Map<String, String> environment;

    @Spec private CommandSpec spec = CommandSpec.create();

    @Mixin private ClusterConnection connection = new ClusterConnection();

    protected ClusterCommand(Map<String, String> environment) {
        this.environment = environment;
    }

    /// Does the command's work, and returns the exit status.
    protected abstract int run() throws IOException, InterruptedException;

    @Override
    public final Integer call() throws IOException, InterruptedException {
        try {
            return run();
        } catch (EtcdException e) {
            throw e.explained();
        }
    }

    /// Returns the address of the cluster; see [ClusterConnection#address].
    protected final ClusterAddress address(@Nullable String tenant) {
        return connection.address(environment, tenant);
    }

    /// Prints the result, as JSON or through `text`.
    protected final void print(Message result, Consumer<PrintWriter> text) {
        OutputFormat.of(spec).print(result, () -> text.accept(out()));
    }

    protected final CommandSpec spec() {
        return spec;
    }

    protected final boolean printsJson() {
        return OutputFormat.of(spec).isJson();
    }

    /// Returns the width to which the output has to be fitted.
    protected final int columns() {
        return Terminals.columns(environment);
    }

    protected final PrintWriter out() {
        return spec.commandLine().getOut();
    }

    protected final PrintWriter err() {
        return spec.commandLine().getErr();
    }

    protected final ParameterException misused(String text) {
        return new ParameterException(spec.commandLine(), text);
    }
}
