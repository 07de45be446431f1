package io.lattice.cli.terminal;

import com.google.protobuf.MessageOrBuilder;
import io.lattice.gateway.wire.JsonText;
import io.lattice.proto.console.CommandResult;
import java.io.PrintWriter;
import java.util.function.IntSupplier;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.ExitCode;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;

/// The options `--json` and `-w`. With JSON, the standard output carries one document and nothing else.
/// Plans, questions and all other text then go to the standard error.
public final class OutputFormat {
    private static final String MIXIN = "outputFormat";

    @Option(names = "--json", description = "Print the result as JSON, like -w json.")
    private boolean json;

    @Option(
            names = {"-w", "--write-out"},
            paramLabel = "FORMAT",
            description =
                    "The output format: simple, table or json. simple and table are the same.")
    private Format format = Format.SIMPLE;

    /// The standard output while it waits for its document.
    private @Nullable PrintWriter document;

    /// etcdctl's names.
    enum Format {
        SIMPLE,
        TABLE,
        JSON
    }

    /// Gives a command the options.
    public static void addTo(CommandLine command) {
        command.addMixin(MIXIN, new OutputFormat());
    }

    /// Returns a command's format, which is text if it lacks the options.
    public static OutputFormat of(CommandSpec command) {
        CommandSpec mixin = command.mixins().get(MIXIN);
        return mixin == null ? new OutputFormat() : (OutputFormat) mixin.userObject();
    }

    public boolean isJson() {
        return json || format == Format.JSON;
    }

    /// Runs a command. If JSON is wanted and the command prints none, the document says whether it has succeeded.
    public int run(CommandLine command, IntSupplier work) {
        if (!isJson()) {
            return work.getAsInt();
        }
        document = command.getOut();
        command.setOut(command.getErr());
        int status = work.getAsInt();
        printJson(CommandResult.newBuilder().setSucceeded(status == ExitCode.OK));
        return status;
    }

    /// Prints a command's result as JSON, or else runs `text`.
    public void print(MessageOrBuilder result, Runnable text) {
        if (isJson()) {
            printJson(result);
        } else {
            text.run();
        }
    }

    /// Prints the document if JSON is wanted.
    public void printJson(MessageOrBuilder result) {
        if (document != null) {
            printJson(JsonText.complete(result));
        }
    }

    /// Does the same with a text that is JSON already.
    public void printJson(String result) {
        if (document != null) {
            document.println(result);
            document = null;
        }
    }

    /// Prints a result that is JSON in every format.
    public static void printAlways(CommandSpec command, String result) {
        OutputFormat format = of(command);
        if (format.isJson()) {
            format.printJson(result);
        } else {
            command.commandLine().getOut().println(result);
        }
    }
}
