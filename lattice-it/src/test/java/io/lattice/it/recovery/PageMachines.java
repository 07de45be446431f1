package io.lattice.it.recovery;

import static org.assertj.core.api.Assertions.assertThat;

import io.lattice.it.Launcher;
import io.lattice.it.cluster.Ports;
import io.lattice.it.cluster.ShellCommands;
import io.lattice.it.cluster.TestCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// The machines that the manual speaks of. Each is a folder and three loopback ports, and a bucket is
/// a folder. Commands run in a shared directory that holds the certificates.
final class PageMachines implements AutoCloseable {

    private static final Pattern PLACE =
            Pattern.compile(
                    "s3://|(?<![\\w/])/(?:var/lib|etc)/|(?<host>[a-z0-9.]+):(?<port>2379|2380|9090)\\b");

    /// A path or an address that would lead out of the test.
    private static final Pattern OUTSIDE =
            Pattern.compile(
                    "(?<![\\w/])/(var|etc|opt|usr|srv|run|tmp|home|root|mnt|dev(?!/null))\\b|://(?!MAPPED)|systemctl|\\bssh\\b");

    private final Path directory;
    private final ShellCommands commands;
    private final Map<String, Host> hosts = new LinkedHashMap<>();
    private final Map<String, Integer> ports = new HashMap<>();

    PageMachines(Path directory) throws IOException {
        this.directory = directory;
        TestCluster.deleteTree(directory);
        Launcher.write(Files.createDirectories(directory.resolve("bin")).resolve("lattice"));
        commands = new ShellCommands(directory);
    }

    /// Returns the lines that each script begins with.
    String preamble() {
        return "exec 2>&1\n" + commands.preamble();
    }

    Path directory() {
        return directory;
    }

    /// Adds a machine whose commands go to these endpoints, unless they name others.
    Host add(String name, String endpoints) {
        Host host = new Host(this, name, endpoints);
        hosts.put(name, host);
        return host;
    }

    /// Replaces the paths, addresses and the service's user in a script that runs on a host.
    String map(String host, String script) {
        assertThat(PLACE.matcher(script).replaceAll("MAPPED"))
                .as("a script that stays within the test")
                .doesNotContainPattern(OUTSIDE);
        String own =
                script.replace("runuser -u lattice -- ", "")
                        .replace(" -o lattice -g lattice", "")
                        .replace("chown -R lattice:", "chown -R \"$(id -u)\"");
        return PLACE.matcher(own).replaceAll(found -> Matcher.quoteReplacement(place(host, found)));
    }

    private String place(String host, MatchResult found) {
        String named = found.group("host");
        if (named == null) {
            return found.group().equals("s3://")
                    ? directory + "/"
                    : directory.resolve(host) + found.group();
        }
        String machine = named.equals("localhost") || named.equals("127.0.0.1") ? host : named;
        return "127.0.0.1:"
                + ports.computeIfAbsent(machine + ":" + found.group("port"), _ -> Ports.free());
    }

    @Override
    public void close() {
        commands.close();
        Host.takeDown(hosts.values());
        hosts.keySet().forEach(name -> TestCluster.deleteTree(directory.resolve(name)));
    }
}
