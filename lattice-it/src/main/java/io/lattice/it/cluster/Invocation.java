package io.lattice.it.cluster;

import io.lattice.server.cli.Main;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// What a command line passes to the program `lattice`, if that can run in this JVM.
record Invocation(List<String> arguments, Map<String, String> environment) {
    /// Reads a command line that begins with [Tools#lattice], or with `env NAME=VALUE…` before that.
    /// Returns null for any other, and if the system property `lattice.dist` or `lattice.processes`
    /// asks for processes.
    static @Nullable Invocation of(List<String> command) {
        int firstArgument = command.indexOf(Main.class.getName()) + 1;
        if (firstArgument == 0 || Boolean.getBoolean("lattice.processes")) {
            return null;
        }
        Map<String, String> environment = new HashMap<>(System.getenv());
        int program = 0;
        if (command.getFirst().equals("env")) {
            // Other variables may be meant for the JVM or a library, which read the real ones.
            while (command.get(++program).matches("(ETCDCTL_\\w+|COLUMNS)=.*")) {
                String[] variable = command.get(program).split("=", 2);
                environment.put(variable[0], variable[1]);
            }
        }
        return command.subList(program, firstArgument).equals(Tools.lattice())
                ? new Invocation(
                        List.copyOf(command.subList(firstArgument, command.size())), environment)
                : null;
    }

    /// Returns whether the program runs a node with these arguments.
    static boolean startsNode(List<String> arguments) {
        return !arguments.isEmpty() && List.of("start", "etcd").contains(arguments.getFirst());
    }
}
