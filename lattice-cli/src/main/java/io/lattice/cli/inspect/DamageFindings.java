package io.lattice.cli.inspect;

import io.lattice.proto.console.NodeView;
import io.lattice.proto.inspect.GroupReport;
import io.lattice.proto.inspect.NodeReport;
import io.lattice.statemachine.raft.RepairStatus;

/// Reports damaged stores, their repairs, and what is left for the operator to do.
record DamageFindings(FindingList findings) {
    private static final String RUNBOOK = " See LatticeStoreDamaged in docs/troubleshooting.md.";

    /// Reports a node whose store is damaged.
    ///
    /// @param voters the number of voters in the node's smallest group
    void checkDamaged(NodeView node, int voters) {
        boolean down = node.getState() == NodeView.State.DOWN;
        findings.problem(
                node.getRepair().equals("repeated") ? "LatticeDiskFailing" : "LatticeStoreDamaged",
                "Node %s has a damaged store: %s".formatted(node.getName(), node.getSickness()),
                switch (node.getRepair()) {
                    case "repairing" ->
                            down
                                    ? "Start it again, and it continues its repair."
                                    : "Wait for the repair, which needs an intact checkpoint of its own or a leader with an intact store. If there is neither, save the keys that can still be read, and restore a backup."
                                            + RUNBOOK;
                    case "unknown" ->
                            "Its log names the file, and says whether it repairs itself." + RUNBOOK;
                    case "failing" ->
                            "Fix the cause of the failed repair. The node then tries again automatically."
                                    + RUNBOOK;
                    case "off" ->
                            manualRepair(voters, down)
                                    + " The node also repairs itself if you restart it with raft.self_repair = true.";
                    case "repeated" -> "Replace the disk. " + manualRepair(voters, down);
                    default -> manualRepair(voters, down);
                });
    }

    private static String manualRepair(int voters, boolean down) {
        return switch (voters) {
            case 1 ->
                    "No other voter has its data. Try `etcdctl snapshot save` before you stop it. If that fails, keep its directories, and restore a backup."
                            + RUNBOOK;
            case 2 ->
                    down
                            ? "Start it once, and remove it from the cluster if it stays up. If it exits again, the other voter needs a forced recovery. Run `lattice recover` there for the steps."
                                    + RUNBOOK
                            : "The other voter has no majority without it, so remove it from the cluster before you stop it."
                                    + RUNBOOK;
            default ->
                    "Replace its data as docs/replace-a-disk.md describes. A plain restart does not repair it.";
        };
    }

    /// Warns of the recent repairs of one node.
    void checkRepaired(NodeReport report) {
        for (GroupReport group : report.getGroupsList()) {
            if (group.hasRepairedSeconds()
                    && group.getRepairedSeconds() < RepairStatus.SUSPECT_FOR.toSeconds()) {
                findings.warning(
                        "Node %s repaired its damaged store of group %s %s ago."
                                .formatted(
                                        report.getNode(),
                                        group.getName(),
                                        FindingList.time(group.getRepairedSeconds())),
                        "Check its disk and its kernel log. For a day after the repair, the node avoids becoming the leader, and does not repair that store a second time."
                                + RUNBOOK);
            }
        }
    }
}
