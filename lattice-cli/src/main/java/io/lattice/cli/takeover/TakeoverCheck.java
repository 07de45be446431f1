package io.lattice.cli.takeover;

import io.grpc.Status;
import io.lattice.cli.client.ClusterAddress;
import io.lattice.cli.client.EtcdClient;
import io.lattice.cli.client.EtcdException;
import io.lattice.cli.terminal.Table;
import io.lattice.gateway.audit.Sentences;
import io.lattice.gateway.security.TlsFiles;
import io.lattice.gateway.security.TlsMaterial;
import io.lattice.server.config.CertificateUses;
import io.lattice.server.config.LatticeConfig;
import io.lattice.server.etcdflags.DirectorySwap;
import io.lattice.server.etcdflags.EtcdCommandLine;
import io.lattice.server.etcdflags.OptionException;
import io.lattice.server.node.TakenOverMember;
import io.lattice.statemachine.backup.EtcdDirectory;
import io.lattice.statemachine.backup.EtcdMember;
import io.lattice.statemachine.storage.StorageException;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/// Rehearses the takeover of a running etcd member, and prints a line for each step. It uses the
/// takeover's own code for the options, the files and the conversion. An instance runs once.
public final class TakeoverCheck {
    /// The free space that a conversion needs, as a multiple of the database's size.
    private static final int SPACE_FACTOR = 2;

    private final ClusterAddress address;
    private final Path scratch;
    private final PrintWriter out;
    private boolean failed;

    /// A part of the check, which returns what it has found, or throws the problem.
    private interface Step {
        String run() throws IOException, InterruptedException;
    }

    /// Creates a check.
    ///
    /// @param address the credentials, and endpoints for members whose advertised URLs fail
    /// @param scratch a directory that the caller deletes afterwards
    public TakeoverCheck(ClusterAddress address, Path scratch, PrintWriter out) {
        this.address = address;
        this.scratch = scratch;
        this.out = out;
    }

    /// Returns whether the member that runs with etcd's options and variables can be taken over.
    public boolean run(List<String> options, Map<String, String> environment)
            throws InterruptedException {
        try {
            if (!(EtcdCommandLine.read(options, environment, Path.of("").toAbsolutePath(), scratch)
                    instanceof EtcdCommandLine.Start start)) {
                problem(
                        "etcd's options include --help or --version, so there is nothing to check. After --, pass the options that etcd runs with.");
            } else if (start.etcd().isEmpty()) {
                problem(
                        "there is no readable etcd data in %s. Set --data-dir to the data directory of the running member, and run the check as the user that runs etcd."
                                .formatted(start.folder()));
            } else {
                check(start, start.etcd().get());
            }
        } catch (OptionException e) {
            problem(String.valueOf(e.getMessage()));
        }
        out.println(
                failed
                        ? "Keep etcd running. Fix the problems above, and run this check again."
                        : "This member is ready for an in-place migration. Check every member before you stop etcd.");
        return !failed;
    }

    private void check(EtcdCommandLine.Start start, EtcdDirectory etcd)
            throws InterruptedException {
        start.notices().forEach(notice -> out.println("Warning: " + notice));
        if (etcd.needsCleanStop()) {
            out.println("Warning: etcd 3.4 must be stopped with SIGTERM while no client writes");
        }
        if (start.forceNewCluster() && etcd.members().size() > 1) {
            problem(
                    "etcd's options include --force-new-cluster, which would split this member off from the others. Remove that option before you migrate.");
        }
        TakenOverMember member =
                new TakenOverMember(
                        start.config(), etcd, scratch.resolve("store"), scratch.resolve("log"));
        step(() -> {
            member.check();
            return "Lattice can use etcd's options, write-ahead log and member list";
        });
        step(() -> checkFolder(start.folder(), etcd));
        TlsFiles peerTls = start.config().cluster().tls();
        if (peerTls != null && etcd.members().size() > 1) {
            step(() ->
                    checkCaller(
                            Objects.requireNonNullElse(
                                    start.config().cluster().callerTls(), peerTls),
                            start.config()));
        }
        try (LiveMembers live = new LiveMembers(address, etcd)) {
            for (EtcdMember voter : etcd.members()) {
                if (!voter.learner() && !voter.name().isEmpty()) {
                    step(() -> live.connect(voter));
                }
            }
            if (!failed) {
                step(live::compare);
                step(() -> convert(member, live.nearest()));
            }
        }
    }

    private static String checkCaller(TlsFiles caller, LatticeConfig config) throws IOException {
        if (!TlsMaterial.load(caller).isForClients()) {
            throw new IOException(
                    "the peer certificate %s lacks the extended key usage clientAuth, so this member cannot connect to the others. Reissue it with clientAuth, or pass a certificate that has it with --peer-client-cert-file."
                            .formatted(caller.chain()));
        }
        CertificateUses.requireUsableAmongPeers(config, true);
        return "the peer certificate is valid for connecting to other members";
    }

    private static String checkFolder(Path folder, EtcdDirectory etcd) throws IOException {
        DirectorySwap.requireMovable(folder);
        if (!Files.isWritable(folder)) {
            throw new IOException(
                    "this user cannot write to --data-dir %s. Run the check as the user that runs etcd, or make the directory writable."
                            .formatted(folder));
        }
        requireSpace("--data-dir", folder, SPACE_FACTOR * Files.size(etcd.database()));
        return folder + " has room for the converted data";
    }

    private String convert(TakenOverMember member, EtcdClient source)
            throws IOException, InterruptedException {
        requireSpace("--work-dir", scratch, (SPACE_FACTOR + 1) * source.status().getDbSize());
        Path snapshot = scratch.resolve("snapshot");
        source.saveSnapshot(snapshot);
        long startNanos = System.nanoTime();
        member.rehearse(snapshot);
        return "a snapshot of %s was converted in %d ms"
                .formatted(
                        Table.bytes(Files.size(snapshot)),
                        Duration.ofNanos(System.nanoTime() - startNanos).toMillis());
    }

    private static void requireSpace(String option, Path directory, long bytes) throws IOException {
        long free = Files.getFileStore(directory).getUsableSpace();
        if (free < bytes) {
            throw new IOException(
                    "not enough disk space for %s: %s is free, but the conversion needs at least %s"
                            .formatted(option, Table.bytes(free), Table.bytes(bytes)));
        }
    }

    private void step(Step step) throws InterruptedException {
        try {
            out.println("OK:      " + step.run());
        } catch (EtcdException e) {
            problem(
                    e.hasCode(Status.Code.PERMISSION_DENIED)
                            ? Sentences.clause(e.getMessage())
                                    + ". The check needs the role root, so add --user root."
                            : String.valueOf(e.getMessage()));
        } catch (IOException | StorageException e) {
            problem(String.valueOf(e.getMessage()));
        }
    }

    private void problem(String text) {
        failed = true;
        out.println("PROBLEM: " + text);
    }
}
