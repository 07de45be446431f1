package io.lattice.cli.tenants;

import io.lattice.proto.admin.RestrictionList;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import picocli.CommandLine.Parameters;

/// A command that changes the limit or the block of one client.
abstract class ClientChangeCommand extends AdminCommand {
    /// A name has spaces, and may be pasted without quotes.
    @Parameters(
            paramLabel = "CLIENT",
            arity = "1..*",
            hideParamSyntax = true,
            description =
                    "The client as `lattice top --by client` prints it, such as \"web at 10.0.0.7\".")
    private List<String> words = new ArrayList<>();

    ClientChangeCommand(Map<String, String> environment) {
        super(environment);
    }

    final String client() {
        return String.join(" ", words);
    }

    /// Prints the result of the change, and warns of the nodes that do not know of it.
    final void report(RestrictionList result, String state) {
        say(result, "client \"%s\" is %s".formatted(client(), state));
        for (String node : result.getUnconfirmedNodesList()) {
            err().printf(
                            "lattice: warning: node %s has not confirmed the change. It takes effect there as soon as that node reaches the others again.%n",
                            node);
        }
    }
}
