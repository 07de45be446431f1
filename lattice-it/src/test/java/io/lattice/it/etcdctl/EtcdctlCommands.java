package io.lattice.it.etcdctl;

import io.lattice.it.cluster.Await;
import io.lattice.it.cluster.Command;
import io.lattice.it.cluster.Etcdctl;
import io.lattice.it.cluster.Ports;
import io.lattice.it.cluster.ServerProcess;
import io.lattice.it.cluster.TestCluster;
import io.lattice.it.cluster.Tools;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// Every command of etcdctl, tried on a server. What each server calls itself and measures is masked in what they print.
final class EtcdctlCommands {
    private static final Duration LIMIT = Duration.ofSeconds(30);

    /// Commands that go on until they are ended, or for long, with the lines that they print before, or -1 if they are judged
    /// by a key that they put.
    private static final Map<String, Integer> ENDLESS =
            Map.of(
                    "watch",
                    3,
                    "elect",
                    2,
                    "make-mirror",
                    -1,
                    "check perf",
                    -1,
                    "check datascale",
                    -1);

    /// Command lines for each command, in an order in which they find what they need. `{lease}`, `{self}` and `{member}` are
    /// ids that were printed before, `{late}` and `{moved}` are free addresses, `{dir}` is a folder, `{other}` the other server.
    static final Map<String, List<String>> TRIED = tried();

    private static final Pattern LEASE = Pattern.compile("lease ([0-9a-f]+) granted");
    private static final Pattern SELF = Pattern.compile("^([0-9a-f]+), started");
    private static final Pattern ADDED = Pattern.compile("Member +([0-9a-f]+) added");

    private static final Map<Pattern, String> MASKS = masks();

    private final TestCluster cluster;
    private final Etcdctl etcdctl;
    private final Path files;
    private final Map<String, String> known = new HashMap<>();

    /// @param other where `make-mirror` copies to
    /// @param files where commands may write
    EtcdctlCommands(TestCluster cluster, TestCluster other, Path files) {
        this.cluster = cluster;
        this.etcdctl = Etcdctl.of(cluster, 0);
        this.files = files;
        known.put("dir", files.toString());
        known.put("other", other.clientUrl(0));
        known.put("member", "1");
        // Nobody listens there but what this test starts.
        known.put("late", "127.0.0.1:" + Ports.free());
        known.put("moved", "127.0.0.1:" + Ports.free());
    }

    /// What a command printed, masked.
    record Printed(int exit, String out, String error) {}

    private static Map<String, List<String>> tried() {
        Map<String, List<String>> tried = new LinkedHashMap<>();
        tried.put("put", List.of("put a 1", "put a 2 --prev-kv", "put"));
        tried.put("get", List.of("get a", "get a -w json", "get --stream a", "get none"));
        tried.put("txn", List.of("txn < value(\"a\") = \"2\"\n\nput b 1\n\nget a\n\n"));
        tried.put("del", List.of("del b", "del b"));
        tried.put("watch", List.of("watch a --rev=2"));
        tried.put("compaction", List.of("compaction 3", "compaction 3", "compaction 99"));
        tried.put("lease grant", List.of("lease grant 100", "lease grant x"));
        tried.put("lease timetolive", List.of("lease timetolive {lease} --keys"));
        tried.put("lease keep-alive", List.of("lease keep-alive --once {lease}"));
        tried.put("lease list", List.of("lease list"));
        tried.put("lease revoke", List.of("lease revoke {lease}", "lease revoke {lease}"));
        tried.put("lock", List.of("lock door true", "lock door false"));
        tried.put("elect", List.of("elect chair me"));
        tried.put("endpoint health", List.of("endpoint health"));
        tried.put("endpoint status", List.of("endpoint status", "endpoint status -w json"));
        tried.put("endpoint hashkv", List.of("endpoint hashkv --rev=4"));
        tried.put("alarm list", List.of("alarm list"));
        tried.put("alarm disarm", List.of("alarm disarm"));
        tried.put("defrag", List.of("defrag"));
        tried.put("member list", List.of("member list"));
        tried.put("move-leader", List.of("move-leader {self}", "move-leader 1"));
        tried.put("member add", List.of("member add late --peer-urls=http://{late} --learner"));
        tried.put("member update", List.of("member update {member} --peer-urls=http://{moved}"));
        tried.put("member promote", List.of("member promote {member}"));
        tried.put("member remove", List.of("member remove {member}"));
        tried.put("snapshot save", List.of("snapshot save {dir}/snapshot.db"));
        tried.put(
                "downgrade validate", List.of("downgrade validate 3.5", "downgrade validate 3.6"));
        tried.put("downgrade enable", List.of("downgrade enable x", "downgrade enable 3.6"));
        tried.put("downgrade cancel", List.of("downgrade cancel", "downgrade cancel -w json"));
        tried.put("auth status", List.of("auth status"));
        tried.put("role add", List.of("role add r", "role add r"));
        tried.put("role grant-permission", List.of("role grant-permission r readwrite a c"));
        tried.put("role get", List.of("role get r"));
        tried.put("role list", List.of("role list"));
        tried.put("user add", List.of("user add root:pw", "user add u:pw"));
        tried.put("user grant-role", List.of("user grant-role u r"));
        tried.put("user get", List.of("user get u"));
        tried.put("user list", List.of("user list"));
        tried.put("user passwd", List.of("user passwd u --interactive=false < new\n"));
        tried.put("auth enable", List.of("auth enable"));
        tried.put("auth disable", List.of("auth disable --user=root:pw"));
        tried.put("user revoke-role", List.of("user revoke-role u r"));
        tried.put("user delete", List.of("user delete u", "user delete u"));
        tried.put("role revoke-permission", List.of("role revoke-permission r a c"));
        tried.put("role delete", List.of("role delete r"));
        tried.put("make-mirror", List.of("make-mirror --dest-prefix=copy/ {other}"));
        tried.put("check datascale", List.of("check datascale --load=s"));
        tried.put("check perf", List.of("check perf --load=s"));
        tried.put("completion", List.of("completion bash"));
        tried.put("help", List.of("help"));
        tried.put("options", List.of("options"));
        tried.put("version", List.of("version"));
        return tried;
    }

    private static Map<Pattern, String> masks() {
        Map<Pattern, String> masks = new LinkedHashMap<>();
        masks.put(Pattern.compile("(?m)^\\{.*\\n"), "");
        masks.put(Pattern.compile("127\\.0\\.0\\.1:\\d{3,}"), "HOST");
        // Some are filled up with spaces.
        masks.put(Pattern.compile("(?<=Member|cluster) +[0-9a-f]{12,20}\\b"), " ID");
        masks.put(Pattern.compile("\\b[0-9a-f]{12,20}\\b"), "ID");
        masks.put(Pattern.compile("(\"(?:raft\\w+|dbSize\\w*|raft_term)\" ?:) ?\\d+"), "$1N");
        masks.put(Pattern.compile("\\b[\\d.]+ ?([µmn]?s|[kMG]?B|%)(?!\\w)"), "N $1");
        masks.put(Pattern.compile("N [kMG]?B"), "SIZE");
        masks.put(Pattern.compile("N [µmn]?s"), "TIME");
        masks.put(Pattern.compile(", \\d+(?=,)"), ", N");
        // Members come in the order of their ids, which are random.
        masks.put(Pattern.compile("CLUSTER=\"(late=[^,\"]*),(n1=[^,\"]*)"), "CLUSTER=\"$2,$1");
        return masks;
    }

    /// All commands that the pinned etcdctl has.
    static List<String> ofEtcdctl() {
        List<String> all = new ArrayList<>();
        for (String command : listed("help")) {
            List<String> below = listed(command, "--help");
            if (below.isEmpty() || command.equals("completion")) {
                all.add(command);
            }
            if (!command.equals("completion")) {
                below.forEach(name -> all.add(command + " " + name));
            }
        }
        return all;
    }

    /// The names in the lists of commands in a help text: lines that are indented by two blanks, below a heading.
    private static List<String> listed(String... arguments) {
        List<String> command = new ArrayList<>(List.of(Tools.pinned("etcdctl").toString()));
        command.addAll(List.of(arguments));
        List<String> names = new ArrayList<>();
        boolean within = false;
        for (String line : Command.run(LIMIT, command, null).orThrow().out().lines().toList()) {
            if (!line.startsWith(" ")) {
                within = line.toLowerCase(Locale.ROOT).matches(".*commands:?");
            } else if (within) {
                names.add(line.strip().split(" ")[0]);
            }
        }
        return names;
    }

    /// Runs a command's lines.
    List<Printed> run(String command) throws IOException {
        Files.createDirectories(files);
        List<Printed> printed = new ArrayList<>();
        for (String line : TRIED.get(command)) {
            String[] parts = line.split(" < ", 2);
            List<String> arguments = List.of(filledIn(parts[0]).split(" "));
            Integer lines = ENDLESS.get(command);
            if (lines == null) {
                Command.Result result =
                        etcdctl.runWith(parts.length == 1 ? null : parts[1], arguments);
                learn(result.out());
                printed.add(new Printed(result.exit(), masked(result.out()), masked(result.err())));
            } else if (lines > 0) {
                String out = String.join("\n", etcdctl.linesOf(arguments, lines));
                printed.add(new Printed(0, masked(out), ""));
            } else {
                awaitKeyOf(command, arguments);
            }
        }
        return printed;
    }

    private void awaitKeyOf(String command, List<String> arguments) {
        boolean copies = command.equals("make-mirror");
        Etcdctl where = copies ? new Etcdctl(known.get("other"), null) : etcdctl;
        String prefix = copies ? "copy/" : "/etcdctl-" + command.replace(' ', '-') + "/";
        try (ServerProcess process =
                etcdctl.start(files.resolve("output"), arguments.toArray(String[]::new))) {
            Await.until(
                    command + " has put a key",
                    LIMIT,
                    () -> !where.run("get", prefix, "--prefix", "--limit=1").out().isEmpty(),
                    () -> process.logTail(20) + cluster.logTails());
        }
        where.run("del", prefix, "--prefix").orThrow();
    }

    private String filledIn(String line) {
        String filled = line;
        for (Map.Entry<String, String> name : known.entrySet()) {
            filled = filled.replace("{" + name.getKey() + "}", name.getValue());
        }
        return filled;
    }

    private void learn(String out) {
        Map.of("lease", LEASE, "self", SELF, "member", ADDED)
                .forEach((name, pattern) -> {
                    Matcher found = pattern.matcher(out);
                    if (found.find()) {
                        known.put(name, found.group(1));
                    }
                });
    }

    private String masked(String text) {
        String masked = text.replace(files.toString(), "DIR");
        for (Map.Entry<Pattern, String> mask : MASKS.entrySet()) {
            masked = mask.getKey().matcher(masked).replaceAll(mask.getValue());
        }
        return masked;
    }
}
